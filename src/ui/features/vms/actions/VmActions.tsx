import { createContext, type ReactNode, useContext, useMemo, useState } from 'react';
import { type CallInput } from '../../../../contract/console-api/consoleApi.ts';
import { actionWords } from '../../../../contract/vm/vmPower.ts';
import { type VmAction } from '../../../../health/inventory/inventoryVm.ts';
import { type Cluster } from '../../../../health/site/clusters.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { type ClusterDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Bounded } from '../../../components/lists/Bounded.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { CopyActions } from '../../copies/CopyActions.tsx';
import { MigrateDialog } from '../../host-choice/MigrateDialog.tsx';
import { addressOf } from '../../host-choice/target.ts';
import { ReplicateDialog } from '../../replicas/ReplicateDialog.tsx';
import { ReplicaDialog } from '../../vmware/failover/ReplicaDialog.tsx';
import { ToKvmDialog } from '../../vmware/failover/ToKvmDialog.tsx';
import { MoveDialog } from '../../vmware/moves/MoveDialog.tsx';
import { restartsForTracking } from '../rows/vmwareRows.ts';
import { texts } from '../texts/actions.ts';
import { StartOnDialog } from './StartOnDialog.tsx';
import { StartVmsDialog } from './StartVmsDialog.tsx';
import { type OfferedAction } from './targets.ts';

/** Performs an action on VMs, after a dialog if the action needs one. */
type Act = (wanted: OfferedAction) => void;

const ActContext = createContext<Act | null>(null);

/** Null if no action on the VMs is possible, because their hosts belong to no cluster of Minime. */
export const useAct = (): Act | null => useContext(ActContext);

/** True if a dialog opens before the action. */
const opensDialog = ({ action, targets }: OfferedAction): boolean =>
  !isOrder(action) || lossBy(action, targets.length) !== undefined;

/** True if it takes nothing but the VMs. */
const isOrder = (action: VmAction): action is CallInput<'vm.power'>['action'] =>
  action in actionWords || action === 'track-changes';

/** Label for a button or a menu entry. */
export const actionLabel = (wanted: OfferedAction): string =>
  opensDialog(wanted) ? texts.menu.asksFirst(wanted.action) : texts.actions[wanted.action];

/**
 * Lets all children perform actions on the VMs of a cluster. `VmProblems` and `Migrations` show the results.
 */
export function VmActions({ cluster, children }: { cluster: Cluster; children: ReactNode }) {
  const clusterId = cluster.id;
  const call = useCall();
  const [asking, setAsking] = useState<OfferedAction | null>(null);
  const order = async ({ action, targets }: OfferedAction) => {
    if (clusterId === null || !isOrder(action)) return;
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
        <Dialog
          cluster={cluster}
          clusterId={clusterId}
          asking={asking}
          perform={() => order(asking)}
          close={close}
        />
      )}
    </ActContext>
  );
}

interface DialogProps extends ClusterDialogProps {
  asking: OfferedAction;
  perform: () => Promise<void>;
}

function Dialog(props: DialogProps) {
  const vmware = useConsole((state) => selectVmware(state)[props.cluster.key]);
  const { action, targets, rows } = props.asking;
  const { kvm, vmware: vm } = rows[0] ?? {};
  if (isOrder(action)) return <ConfirmPowerDialog {...props} />;
  switch (action) {
    case 'migrate':
      return <MigrateDialog {...props} vms={targets} />;
    case 'start-on':
      return targets[0] && targets.length === 1 ? (
        <StartOnDialog {...props} vm={targets[0]} />
      ) : (
        <StartVmsDialog {...props} vms={targets} />
      );
    case 'replicate':
      return kvm ? (
        <ReplicateDialog {...props} rows={[kvm]} />
      ) : (
        vm && vmware && <ReplicaDialog {...props} vmware={vmware} vm={vm} />
      );
    case 'kvm-fallback':
      return vm && vmware && <ToKvmDialog {...props} vmware={vmware} vm={vm} />;
    case 'move-to-kvm':
      return vmware && <MoveDialog {...props} vmware={vmware} first={targets.map(({ uuid }) => uuid)} />;
  }
}

const words = texts.confirm;

/** What the action costs. Undefined if it needs no confirmation. */
const lossBy = (action: VmAction, vms: number): string | undefined =>
  words.losses[action] ?? (vms > 1 ? words.lossesOfSeveral[action] : undefined);

/** Names the VMs, and says what they would lose. */
function ConfirmPowerDialog({ asking: { action, targets, rows }, perform, close }: DialogProps) {
  const what = targets.length === 1 ? (targets[0]?.name ?? '') : words.vms(targets.length);
  return (
    <ActionDialog
      title={`${words.answer(action, what)}?`}
      action={words.answer(action, what)}
      isDanger
      perform={perform}
      close={close}
    >
      <p>{lossBy(action, targets.length)}</p>
      <Bounded rows={targets.length} label={words.list}>
        <ul className="mm-vm-names">
          {targets.map(({ node, uuid, name }, index) => (
            <li key={uuid}>
              {name} <span className="mm-dim">{words.on(node)}</span>
              {action === 'track-changes' &&
              rows[index]?.vmware &&
              restartsForTracking(rows[index].vmware) ? (
                <Status tone="warning">{words.restarts}</Status>
              ) : null}
            </li>
          ))}
        </ul>
      </Bounded>
    </ActionDialog>
  );
}
