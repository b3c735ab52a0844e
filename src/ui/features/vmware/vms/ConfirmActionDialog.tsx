import type { VmwareAction } from '../../../../contract/host-api/vmwareCalls.ts';
import type { EsxiVm } from '../../../../health/site/vmware.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { confirm, vms } from '../texts/vms.ts';

export interface Confirmed {
  vm: EsxiVm;
  action: Exclude<VmwareAction, 'start'>;
}

export const restartsForTracking = ({ host, power }: EsxiVm): boolean =>
  host.state?.freeLicence === true && power === 'on';

/** Closes at once. The row of the VM shows how it goes on. */
export function ConfirmActionDialog({
  vm,
  action,
  run,
  close,
}: Confirmed & { run: () => void; close: () => void }) {
  const restarts = restartsForTracking(vm);
  return (
    <ActionDialog
      title={confirm[action].title(vm.name)}
      action={vms.actions[action]}
      isDanger={action === 'force-off' || (action === 'track-changes' && restarts)}
      perform={() => Promise.resolve(run())}
      close={close}
    >
      <p>{confirm[action].meaning(restarts)}</p>
    </ActionDialog>
  );
}
