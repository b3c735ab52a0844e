import { Td, Tr } from '@patternfly/react-table';
import type { HeartbeatLink } from '../../../../contract/cluster/clusterState.ts';
import { formatLatency } from '../../../components/format.ts';
import { HostName } from '../../../components/HostName.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { texts } from '../texts/index.ts';

const words = texts.links;
const { columns } = words;

export function HostLinksPanel({ links, live }: { links: HeartbeatLink[]; live: boolean }) {
  return (
    <Panel title={words.title}>
      {links.length === 0 ? <p className="mm-dim">{words.none}</p> : <Links links={links} live={live} />}
    </Panel>
  );
}

function LinkState({ connected, live }: { connected: boolean; live: boolean }) {
  const state = connected ? words.connected : words.down;
  if (!live) return <Status tone="unknown">{texts.was(state)}</Status>;
  return <Status tone={connected ? 'ok' : 'error'}>{state}</Status>;
}

function Links({ links, live }: { links: HeartbeatLink[]; live: boolean }) {
  return (
    <DataTable
      label={words.table}
      columns={[columns.link, columns.to, columns.state, columns.average, columns.worst]}
    >
      {links.flatMap((link) =>
        link.peers.map((peer) => (
          <Tr key={`${link.link}-${peer.peer}`}>
            <Td dataLabel={columns.link}>
              {link.link} <span className="mm-dim">{words.from(link.localAddress)}</span>
            </Td>
            <Td dataLabel={columns.to}>
              <HostName name={peer.peer} width="half" />
            </Td>
            <Td dataLabel={columns.state}>
              <LinkState connected={peer.connected} live={live} />
            </Td>
            <Td dataLabel={columns.average}>
              {!live || peer.latencyUs === undefined ? '–' : formatLatency(peer.latencyUs)}
            </Td>
            <Td dataLabel={columns.worst}>
              {!live || peer.latencyMaxUs === undefined ? '–' : formatLatency(peer.latencyMaxUs)}
            </Td>
          </Tr>
        )),
      )}
    </DataTable>
  );
}
