import { Td, Tr } from '@patternfly/react-table';
import { isVaultJob } from '../../../../contract/backups/backup.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { routeHref } from '../../../routes/routes.ts';
import type { BackupVms } from '../../../store/useBackupVms.ts';
import type { BackupSite } from '../backupSite.ts';
import type { StoredVm } from '../recovery/proposal.ts';
import { texts } from '../texts/index.ts';

const words = texts.unusableVms;
const { columns } = words;

interface UnusableVmsPanelProps extends Pick<BackupSite, 'cluster' | 'backups'> {
  vms: BackupVms;
  stored: readonly StoredVm[];
}

/** VMs that no host has, and whose restore points are all damaged or distrusted. A recovery must not lack them in silence. */
export function UnusableVmsPanel({ cluster, backups, vms, stored }: UnusableVmsPanelProps) {
  const restorable = new Set(stored.flatMap(({ uuid, last }) => (last === undefined ? [] : uuid)));
  const unusable = stored.filter(
    (vm) => vm.last === undefined && vm.points > 0 && !restorable.has(vm.uuid) && !vms.byUuid.has(vm.uuid),
  );
  if (unusable.length === 0) return null;
  const advice = unusable.map((vm) =>
    isVaultJob(backups.settings, vm) ? words.inVault : words.inRepository,
  );
  return (
    <Panel
      title={words.title}
      summary={
        <span className="mm-dim">{words.summary(new Set(unusable.map(({ uuid }) => uuid)).size)}</span>
      }
    >
      {[...new Set(advice)].map((text) => (
        <p key={text}>{text}</p>
      ))}
      <DataTable
        label={words.title}
        rows={unusable.length}
        columns={[
          columns.name,
          columns.problem,
          texts.lostVms.columns.repository,
          [columns.actions, 'actions'],
        ]}
      >
        {unusable.map(({ uuid, name, repository, unusable: { claimedName = name, problem = '' } = {} }) => (
          <Tr key={`${repository}/${uuid}`}>
            <Td dataLabel={columns.name}>{claimedName}</Td>
            <Td dataLabel={columns.problem}>{problem}</Td>
            <Td dataLabel={texts.lostVms.columns.repository}>{repository}</Td>
            <Td dataLabel={columns.actions} modifier="fitContent">
              <a
                href={routeHref({ screen: 'restore-points', key: cluster.key, uuid, repository })}
                aria-label={words.showOf(claimedName)}
              >
                {words.show}
              </a>
            </Td>
          </Tr>
        ))}
      </DataTable>
    </Panel>
  );
}
