import { isTied } from '../../../contract/host-api/protection.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { selectVmRows, vmRowsOf } from '../../../health/site/vms.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { useOutdatedCopies } from '../../store/useOtherCopies.ts';
import { texts } from './texts/index.ts';

const words = texts.maintenance;

interface EnterMaintenanceDialogProps {
  host: HostIdentity;
  clusterKey: string;
  clusterId: string;
  close: () => void;
}

export function EnterMaintenanceDialog({ host, clusterKey, clusterId, close }: EnterMaintenanceDialogProps) {
  const call = useCall();
  const { name } = host;
  const here = vmRowsOf(useConsole(selectVmRows), clusterKey).filter(
    (row) => isActive(row.state) && row.runningOn.some(({ id }) => id === host.id),
  );
  const outdated = useOutdatedCopies(clusterKey).filter((copy) => copy.host === name && copy.isOn);
  const stuck = [...here.filter((row) => isTied(row.shown.vm.protection)), ...outdated].map(
    (row) => row.name,
  );
  return (
    <ActionDialog
      title={words.enterTitle(name)}
      action={words.enter}
      perform={() => call('maintenance.enter', { clusterId, node: name })}
      close={close}
    >
      <p>{words.entering(name, here.length)}</p>
      {stuck.length === 0 ? null : (
        <p>
          <strong>{texts.actions.stuck(stuck)}</strong> {words.stuckStay(name, stuck.length)}
        </p>
      )}
      <p className="mm-dim">{words.noFailover}</p>
    </ActionDialog>
  );
}
