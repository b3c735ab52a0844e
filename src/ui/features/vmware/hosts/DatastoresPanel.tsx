import { Td, Tr } from '@patternfly/react-table';
import {
  storageErrorPercent,
  storageWarningPercent,
  usedPercent,
} from '../../../../contract/host-api/storage.ts';
import type { Datastore } from '../../../../contract/vmware/vmwareState.ts';
import type { EsxiHost } from '../../../../health/site/vmware.ts';
import { formatPart } from '../../../components/format.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Meter } from '../../../components/Meter.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { datastores as words } from '../texts/hosts.ts';

const { columns } = words;

interface Seen extends Datastore {
  host: EsxiHost;
}

/** Each datastore once, however many hosts share it. `of`: only those of this host. */
export function DatastoresPanel({ hosts, of }: { hosts: readonly EsxiHost[]; of?: string }) {
  const byId = new Map<string, Seen[]>();
  for (const host of hosts)
    for (const each of host.state?.datastores ?? [])
      byId.set(each.id, [...(byId.get(each.id) ?? []), { ...each, host }]);
  for (const [id, seen] of byId) if (of && !seen.some(({ host }) => host.name === of)) byId.delete(id);
  if (byId.size === 0) return null;
  return (
    <Panel title={words.title}>
      <DataTable label={words.title} rows={byId.size} columns={Object.values(columns)}>
        {[...byId].map(([id, seen]) => (
          <Line key={id} seen={seen} />
        ))}
      </DataTable>
    </Panel>
  );
}

function Line({ seen }: { seen: readonly Seen[] }) {
  const best = seen.find(({ host, accessible }) => host.live && accessible) ?? seen[0];
  if (best === undefined) return null;
  const { name, type, capacity, free, accessible, host } = best;
  const lost = seen.filter((each) => !each.accessible).map((each) => each.host.name);
  return (
    <Tr className={host.live ? '' : 'mm-stale'}>
      <Td dataLabel={columns.name} modifier="breakWord">
        {name}
      </Td>
      <Td dataLabel={columns.type}>{words.types[type]}</Td>
      <Td dataLabel={columns.used}>
        {accessible && host.live ? (
          <Meter
            value={usedPercent({ size: capacity, free })}
            label={words.useOf(name)}
            text={words.free(formatPart(free, capacity))}
            warnAt={storageWarningPercent}
            errorAt={storageErrorPercent}
          />
        ) : null}
      </Td>
      <Td dataLabel={columns.hosts} modifier="breakWord">
        <div>{seen.map((each) => each.host.name).join(', ')}</div>
        {lost.length === 0 ? null : <Status tone="error">{words.lost(lost)}</Status>}
      </Td>
    </Tr>
  );
}
