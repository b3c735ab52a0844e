import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import type { VirtualIp } from '../../../contract/cluster/virtualIp.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { HostSelect } from '../../components/fields/HostSelect.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { CellAction } from '../../components/lists/CellAction.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { AddVirtualIpDialog } from './AddVirtualIpDialog.tsx';
import { RemoveVirtualIpDialog } from './RemoveVirtualIpDialog.tsx';
import { texts } from './texts.ts';
import { virtualIpStatus } from './virtualIpStatus.ts';

const { columns } = texts;

type Open = { kind: 'add' } | { kind: 'move' | 'remove'; virtualIp: VirtualIp } | null;

/** Service addresses, each active on one host of the cluster. */
export function VirtualIpsPanel({ cluster }: { cluster: Cluster }) {
  const [open, setOpen] = useState<Open>(null);
  const virtualIps = cluster.view.virtualIps ?? [];
  const live = cluster.viewFrom.freshness === 'live';
  const { id } = cluster;
  // Minime does not change a cluster that it did not deploy.
  const changeable = id !== null && live && cluster.view.quorate;
  const close = () => setOpen(null);
  return (
    <Panel
      title={texts.title}
      actions={
        <Button
          variant="secondary"
          size="sm"
          isDisabled={!changeable}
          onClick={() => setOpen({ kind: 'add' })}
        >
          {texts.add.title}
        </Button>
      }
    >
      {virtualIps.length === 0 ? (
        <p className="mm-dim">{texts.none}</p>
      ) : (
        <DataTable
          label={texts.table(cluster.name)}
          columns={[columns.name, columns.address, columns.on, [columns.actions, 'actions']]}
        >
          {virtualIps.map((virtualIp) => (
            <Line
              key={virtualIp.name}
              virtualIp={virtualIp}
              live={live}
              changeable={changeable}
              open={(kind) => setOpen({ kind, virtualIp })}
            />
          ))}
        </DataTable>
      )}
      {open?.kind === 'add' && id !== null ? (
        <AddVirtualIpDialog clusterId={id} hosts={hostsOf(cluster)} close={close} />
      ) : null}
      {open?.kind === 'move' && id !== null ? (
        <MoveVirtualIpDialog
          clusterId={id}
          virtualIp={open.virtualIp}
          hosts={hostsOf(cluster)}
          close={close}
        />
      ) : null}
      {open?.kind === 'remove' && id !== null ? (
        <RemoveVirtualIpDialog clusterId={id} virtualIp={open.virtualIp} close={close} />
      ) : null}
    </Panel>
  );
}

interface LineProps {
  virtualIp: VirtualIp;
  live: boolean;
  changeable: boolean;
  open: (kind: 'move' | 'remove') => void;
}

function Line({ virtualIp, live, changeable, open }: LineProps) {
  const { name, address, prefixLength, networkCard, failure } = virtualIp;
  const { tone, word } = virtualIpStatus(virtualIp, live);
  return (
    <Tr className={live ? '' : 'mm-stale'}>
      <Td dataLabel={columns.name}>{name}</Td>
      <Td dataLabel={columns.address}>
        {address}/{prefixLength}
        {networkCard === undefined ? null : <div className="mm-dim">{texts.onCard(networkCard)}</div>}
      </Td>
      <Td dataLabel={columns.on} modifier="breakWord">
        <Status tone={tone}>{word}</Status>
        {failure === undefined ? null : <div className="mm-dim">{failure}</div>}
      </Td>
      <Td dataLabel={columns.actions} modifier="fitContent">
        <div className="mm-cell-actions">
          <CellAction
            text={texts.move.action}
            label={texts.move.label(name)}
            isDisabled={!changeable}
            onClick={() => open('move')}
          />
          <CellAction
            text={texts.remove.action}
            label={texts.remove.label(name)}
            isDanger
            isDisabled={!changeable}
            onClick={() => open('remove')}
          />
        </div>
      </Td>
    </Tr>
  );
}

const hostsOf = ({ hosts }: Cluster): string[] =>
  hosts.filter(({ member }) => member !== null).map(({ name }) => name);

const words = texts.move;

interface MoveVirtualIpDialogProps {
  clusterId: string;
  virtualIp: VirtualIp;
  hosts: readonly string[];
  close: () => void;
}

function MoveVirtualIpDialog({ clusterId, virtualIp, hosts, close }: MoveVirtualIpDialogProps) {
  const call = useCall();
  const { name, on } = virtualIp;
  const others = hosts.filter((host) => host !== on);
  const [host, setHost] = useState(others[0] ?? '');
  return (
    <ActionDialog
      title={words.title(name)}
      action={words.action}
      perform={() => call('virtualIp.move', { clusterId, name, host })}
      close={close}
    >
      <HostSelect label={words.to} value={host} hosts={others} onChange={setHost} />
      <p>{words.consequences(virtualIp.address, host)}</p>
    </ActionDialog>
  );
}
