import type { MigrationTarget } from '../../../contract/vm/vmMigration.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { ChooseHostDialog } from './ChooseHostDialog.tsx';
import { Refusals } from './Refusals.tsx';
import { addressOf, type Target, type TargetsDialogProps } from './target.ts';
import { texts } from './texts.ts';

const words = texts.migrate;

/** Selects the host to which VMs migrate. VMs that it cannot take stay where they are. */
export function MigrateDialog({ clusterId, vms, close }: TargetsDialogProps) {
  const call = useCall();
  const what = vms.length === 1 ? (vms[0]?.name ?? '') : words.vms(vms.length);
  const perform = ({ host, refused }: MigrationTarget) => {
    const able = vms.filter(({ uuid }) => refused.every((one) => one.uuid !== uuid));
    return call('vm.migrate', { clusterId, vms: able.map(addressOf), to: host });
  };
  return (
    <ChooseHostDialog
      title={words.title(what)}
      description={words.meaning}
      label={words.to}
      action={words.action}
      ask={async () => (await call('vm.targets', { clusterId, vms: vms.map(addressOf) })).targets}
      textOf={({ refused }) => <Preview vms={vms} refused={refused} />}
      isAble={({ refused }) => refused.length < vms.length}
      perform={perform}
      close={close}
    />
  );
}

/** How many of the VMs a host can take, and why not the others. */
function Preview({ vms, refused }: { vms: readonly Target[]; refused: MigrationTarget['refused'] }) {
  const [first] = refused;
  if (vms.length === 1) return first === undefined ? words.canTake : words.refusal(first.reason);
  return (
    <>
      {words.takes(vms.length - refused.length, vms.length)}
      <Refusals vms={vms} refused={refused} textOf={words.refusalOf} />
    </>
  );
}
