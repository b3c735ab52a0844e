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
  const active = vmRowsOf(useConsole(selectVmRows), clusterKey).filter((row) => isActive(row.state));
  const here = active.filter((row) => row.runningOn.some(({ id }) => id === host.id));
  // A VM with a replica changes places with it when it migrates, so its replica ends up on this host too.
  const exposed = active.filter((row) => {
    const { replicaOn } = row.shown.vm.protection;
    return replicaOn === name || (replicaOn !== undefined && here.includes(row));
  });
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
      {exposed.length === 0 ? null : (
        <p>
          {words.exposed(
            name,
            exposed.map((row) => row.name),
          )}
        </p>
      )}
      <p className="mm-dim">{words.noFailover}</p>
    </ActionDialog>
  );
}
