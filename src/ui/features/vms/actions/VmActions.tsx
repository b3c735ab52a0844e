import { createContext, type ReactNode, useContext, useMemo, useState } from 'react';
import type { PowerAction } from '../../../../contract/vm/vmPower.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Bounded } from '../../../components/lists/Bounded.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { CopyActions } from '../../copies/CopyActions.tsx';
import { texts } from '../texts/actions.ts';
import { MigrateDialog } from './MigrateDialog.tsx';
import { StartOnDialog } from './StartOnDialog.tsx';
import { StartVmsDialog } from './StartVmsDialog.tsx';
import { addressOf, type OfferedAction, type Target } from './targets.ts';

/** Performs an action on VMs, after a dialog if the action needs one. */
type Act = (wanted: OfferedAction) => void;

const ActContext = createContext<Act | null>(null);

/** Null if no action on the VMs is possible, because their hosts belong to no cluster of Minime. */
export const useAct = (): Act | null => useContext(ActContext);

/** True if a dialog opens before the action. */
const opensDialog = ({ action, targets }: OfferedAction): boolean =>
  action === 'migrate' || action === 'start-on' || lossBy(action, targets.length) !== undefined;

/** Label for a button or a menu entry. */
export const actionLabel = (wanted: OfferedAction): string =>
  opensDialog(wanted) ? texts.menu.asksFirst(wanted.action) : texts.actions[wanted.action];

interface VmActionsProps {
  clusterId: string | null;
  children: ReactNode;
}

/**
 * Lets all children perform actions on the VMs of a cluster. `VmProblems` and `Migrations` show the results.
 */
export function VmActions({ clusterId, children }: VmActionsProps) {
  const call = useCall();
  const [asking, setAsking] = useState<OfferedAction | null>(null);
  const order = async ({ action, targets }: OfferedAction) => {
    if (clusterId === null || action === 'migrate' || action === 'start-on') return;
    await call('vm.power', { clusterId, action, vms: targets.map(addressOf) });
  };
  const { run, error } = useAction(order);
  const act = useMemo((): Act | null => {
    if (clusterId === null) return null;
    return (wanted) => {
      if (opensDialog(wanted)) setAsking(wanted);
      else void run(wanted);
    };
    // `run` is a new function on each render, but always does the same. As a dependency, it would redraw all
    // rows.
    // oxlint-disable-next-line react-hooks/exhaustive-deps
  }, [clusterId]);
  const close = () => setAsking(null);
  return (
    <ActContext value={act}>
      {error === null ? null : <ErrorNotice error={error} />}
      <CopyActions clusterId={clusterId}>{children}</CopyActions>
      {asking === null || clusterId === null ? null : (
        <Dialog clusterId={clusterId} asking={asking} order={order} close={close} />
      )}
    </ActContext>
  );
}

interface DialogProps {
  clusterId: string;
  asking: OfferedAction;
  order: (wanted: OfferedAction) => Promise<void>;
  close: () => void;
}

function Dialog({ clusterId, asking, order, close }: DialogProps) {
  const { action, targets } = asking;
  const [first] = targets;
  if (action === 'migrate') return <MigrateDialog clusterId={clusterId} vms={targets} close={close} />;
  if (action !== 'start-on')
    return (
      <ConfirmPowerDialog action={action} targets={targets} perform={() => order(asking)} close={close} />
    );
  return first === undefined || targets.length > 1 ? (
    <StartVmsDialog clusterId={clusterId} vms={targets} close={close} />
  ) : (
    <StartOnDialog clusterId={clusterId} vm={first} close={close} />
  );
}

const words = texts.confirm;

/** What the action costs. Undefined if it needs no confirmation. */
const lossBy = (action: PowerAction, vms: number): string | undefined =>
  words.losses[action] ?? (vms > 1 ? words.lossesOfSeveral[action] : undefined);

interface ConfirmPowerDialogProps {
  action: PowerAction;
  targets: readonly Target[];
  perform: () => Promise<unknown>;
  close: () => void;
}

/** Names the VMs, and says what they would lose. */
function ConfirmPowerDialog({ action, targets, perform, close }: ConfirmPowerDialogProps) {
  const what = targets.length === 1 ? (targets[0]?.name ?? '') : words.vms(targets.length);
  return (
    <ActionDialog
      title={words.question(action, what)}
      action={words.answer(action, what)}
      isDanger
      perform={perform}
      close={close}
    >
      <p>{lossBy(action, targets.length)}</p>
      <Bounded rows={targets.length} label={words.list}>
        <ul className="mm-vm-names">
          {targets.map(({ node, uuid, name }) => (
            <li key={uuid}>
              {name} <span className="mm-dim">{words.on(node)}</span>
            </li>
          ))}
        </ul>
      </Bounded>
    </ActionDialog>
  );
}
