import { Td, Tr } from '@patternfly/react-table';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import type { BackupVms } from '../../../store/useBackupVms.ts';
import { useClusterVms } from '../../../store/useClusterVms.ts';
import { useOutdatedCopies } from '../../../store/useOtherCopies.ts';
import { useReplicas } from '../../replicas/useReplicas.ts';
import { type BackupSite } from '../backupSite.ts';
import type { StoredVm } from '../recovery/proposal.ts';
import { RestoreAllDialog } from '../recovery/RestoreAllDialog.tsx';
import { texts } from '../texts/index.ts';

const words = texts.lostVms;
const { columns } = words;

interface LostVmsPanelProps extends BackupSite {
  vms: BackupVms;
  stored: readonly StoredVm[];
}

/** VMs that exist only in the repositories: they were deleted, or lost together with their hosts. */
export function LostVmsPanel({ vms, stored, ...site }: LostVmsPanelProps) {
  const { cluster, backups } = site;
  const now = useNow();
  // A host that does not answer may still have the VM.
  const hasEsxiTold = useConsole(
    (state) => selectVmware(state)[cluster.key]?.hosts.every(({ live }) => live) ?? true,
  );
  const isKnown = hasEsxiTold && cluster.hosts.every(({ host }) => host?.freshness === 'live');
  const kvm = useClusterVms(cluster).byUuid;
  const outdated = useOutdatedCopies(cluster.key);
  const replicas = useReplicas(cluster.key).flatMap(({ held }) =>
    held.filter(({ lossS }) => lossS !== undefined),
  );
  // Only its host reports the backups of a VM, and this console may never have seen that host.
  const isStranded = (uuid: string): boolean =>
    (kvm.get(uuid)?.left ?? null) !== null && !backups.rows.some((row) => row.uuid === uuid);
  const lost = stored.filter(
    ({ uuid, last }) => last !== undefined && (isStranded(uuid) || (isKnown && !vms.byUuid.has(uuid))),
  );
  // A VM that still has a copy is restored by itself, with a preview.
  const withoutCopy = lost.filter(
    ({ uuid }) => !kvm.has(uuid) && ![...outdated, ...replicas].some((copy) => copy.uuid === uuid),
  );
  const isUnsure = stored.some(({ uuid, last }) => last !== undefined && !vms.byUuid.has(uuid));
  if (lost.length === 0) return isUnsure && <p className="mm-dim">{words.unknown}</p>;
  const withCopy = [...new Set(lost.flatMap((vm) => (withoutCopy.includes(vm) ? [] : vm.name)))];
  const found = { stored, lost: withoutCopy, present: vms.rows, withCopy };
  return (
    <Panel
      title={isKnown ? words.title : words.strandedTitle}
      actions={
        <DialogButton
          text={texts.recovery.all}
          variant={vms.rows.length === 0 ? 'primary' : 'secondary'}
          size="sm"
          isOffered={withoutCopy.length > 0}
        >
          {(close) => <RestoreAllDialog {...site} found={found} close={close} />}
        </DialogButton>
      }
      summary={
        <span className="mm-dim">
          {(isKnown ? words.summary : words.stranded)(
            new Set(lost.map(({ uuid }) => uuid)).size,
            cluster.name,
          )}
        </span>
      }
    >
      <DataTable
        label={words.table}
        rows={lost.length}
        columns={[
          columns.name,
          columns.last,
          columns.repository,
          [columns.points, 'figure'],
          [columns.actions, 'actions'],
        ]}
      >
        {lost.map(({ uuid, name, last, points, repository }) => (
          <Tr key={`${repository}/${uuid}`}>
            <Td dataLabel={columns.name}>{name}</Td>
            <Td dataLabel={columns.last}>{last === undefined ? '' : momentWord(last.at, now)}</Td>
            <Td dataLabel={columns.repository}>{repository}</Td>
            <Td dataLabel={columns.points} className="mm-figure">
              {points}
            </Td>
            <Td dataLabel={columns.actions} modifier="fitContent">
              <a
                href={routeHref({ screen: 'restore-points', key: cluster.key, uuid, repository })}
                aria-label={texts.vms.restoreVm(name)}
              >
                {texts.vms.restore}
              </a>
            </Td>
          </Tr>
        ))}
      </DataTable>
    </Panel>
  );
}
