import { Td, Tr } from '@patternfly/react-table';
import {
  storageErrorPercent,
  storageWarningPercent,
  usedPercent,
} from '../../../contract/host-api/storage.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { type VmStorageRow, vmStorageRows } from '../../../health/site/vmStorage.ts';
import { formatBytes } from '../../../util/words.ts';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Meter } from '../../components/Meter.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.storage;

/** How full the storage of the VMs is. */
export function VmStoragePanel({ cluster }: { cluster: Cluster }) {
  const rows = vmStorageRows(
    cluster,
    useConsole((state) => state.sections.vms),
  );
  if (rows.length === 0) return null;
  return (
    <Panel title={words.title}>
      <DataTable
        label={words.table(cluster.name)}
        rows={rows.length}
        columns={[words.folder, words.hosts, words.used, words.free]}
      >
        {rows.map((row) => (
          <StorageRow key={row.key} row={row} />
        ))}
      </DataTable>
    </Panel>
  );
}

function StorageRow({ row }: { row: VmStorageRow }) {
  const { folder, source, hosts, space, live } = row;
  return (
    <Tr className={live ? '' : 'mm-stale'}>
      <Td dataLabel={words.folder} title={source}>
        {folder}
      </Td>
      <Td dataLabel={words.hosts} modifier="breakWord">
        {hosts
          .map(({ name }) => name)
          .toSorted()
          .join(', ')}
      </Td>
      <Td dataLabel={words.used}>
        {!live ? (
          <Status tone="unknown">{words.unknown}</Status>
        ) : space === null ? (
          <Status tone="warning">{words.noAnswer}</Status>
        ) : (
          <Meter
            value={usedPercent(space)}
            label={words.use(folder)}
            warnAt={storageWarningPercent}
            errorAt={storageErrorPercent}
          />
        )}
      </Td>
      <Td dataLabel={words.free}>
        {!live || space === null ? null : words.freeOf(formatBytes(space.free), formatBytes(space.size))}
      </Td>
    </Tr>
  );
}
