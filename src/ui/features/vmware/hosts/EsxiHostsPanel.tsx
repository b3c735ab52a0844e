import { Button } from '@patternfly/react-core';
import { Table, Tbody, Th, Thead, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { ConfirmOffDialog } from '../../confirm-off/ConfirmOffDialog.tsx';
import { BoardDialog } from '../failover/BoardDialog.tsx';
import { ProtectDialog } from '../failover/ProtectDialog.tsx';
import { StopDialog } from '../failover/StopDialog.tsx';
import { ofHost, protect } from '../texts/failover.ts';
import { hosts as words } from '../texts/hosts.ts';
import { EsxiHostRow, type HostDialog } from './EsxiHostRow.tsx';
import { LogInDialog } from './LogInDialog.tsx';
import { ProbeDialog } from './ProbeDialog.tsx';
import { RemoveEsxiDialog } from './RemoveEsxiDialog.tsx';

const { columns } = words;

/** The VMware hosts of a cluster, if it has any. `isBrief`: for other screens, from which it leads to their own. */
export function EsxiHostsPanel({ cluster, isBrief = false }: { cluster: Cluster; isBrief?: boolean }) {
  const vmware = useConsole((state) => selectVmware(state)[cluster.key]);
  const [isProtecting, setProtecting] = useState(false);
  const [open, setOpen] = useState<{ kind: HostDialog; name: string } | null>(null);
  if (vmware === undefined || vmware.hosts.length === 0) return null;
  const { hosts } = vmware;
  const guarded = hosts.filter(({ known }) => known.protected).length;
  const chosen = hosts.find(({ name }) => name === open?.name);
  const dialog = chosen && { clusterId: cluster.id ?? '', host: chosen, close: () => setOpen(null) };
  const href = routeHref({ screen: 'cluster', key: cluster.key, tab: 'vmware' });
  return (
    <Panel
      title={words.title}
      summary={<span className="mm-dim">{protect.summary(guarded, hosts.length)}</span>}
      actions={
        isBrief ? undefined : (
          <Button
            variant="secondary"
            size="sm"
            isDisabled={vmware.keeper === null}
            onClick={() => setProtecting(true)}
          >
            {guarded === 0 ? protect.open : protect.change}
          </Button>
        )
      }
    >
      <Table aria-label={words.title} variant="compact">
        <Thead>
          <Tr>
            <Th>{columns.host}</Th>
            <Th>{columns.state}</Th>
            <Th>{columns.cpu}</Th>
            <Th>{columns.memory}</Th>
            <Th>{columns.vms}</Th>
            {isBrief ? null : (
              <>
                <Th>{ofHost.column}</Th>
                <Th>{columns.copied}</Th>
                <Th>{columns.probe}</Th>
                <Th screenReaderText={columns.actions} />
              </>
            )}
          </Tr>
        </Thead>
        <Tbody>
          {hosts.map((host) => (
            <EsxiHostRow
              key={host.name}
              host={host}
              href={isBrief ? href : undefined}
              isEmbedded={cluster.viewFrom.embedded}
              open={(kind) => setOpen({ kind, name: host.name })}
            />
          ))}
        </Tbody>
      </Table>
      {isProtecting ? (
        <ProtectDialog clusterId={cluster.id ?? ''} vmware={vmware} close={() => setProtecting(false)} />
      ) : null}
      {dialog && open?.kind === 'board' ? <BoardDialog {...dialog} all={hosts} /> : null}
      {dialog && open?.kind === 'stop' ? <StopDialog {...dialog} /> : null}
      {dialog && open?.kind === 'confirm-off' ? (
        <ConfirmOffDialog {...dialog} host={open.name} blocksAllVms={false} isEsxi />
      ) : null}
      {dialog && open?.kind === 'probe' ? <ProbeDialog {...dialog} /> : null}
      {dialog && open?.kind === 'remove' ? <RemoveEsxiDialog {...dialog} /> : null}
      {dialog && open?.kind === 'set-up' ? (
        <LogInDialog known={dialog.host.known} close={dialog.close} />
      ) : null}
    </Panel>
  );
}
