import { Pagination, SearchInput } from '@patternfly/react-core';
import { Table, Tbody, Th, Thead, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import { selectLastBackups } from '../../../../health/site/backups.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { type ClusterVmware, type EsxiVm, runsNow } from '../../../../health/site/vmware.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { otherCopyOf } from '../../../store/selectors/copies.ts';
import { matches } from '../../../store/useClusterVms.ts';
import { CopyActions } from '../../copies/CopyActions.tsx';
import { FailoverCell } from '../failover/FailoverCell.tsx';
import { ReplicaDialog } from '../failover/ReplicaDialog.tsx';
import { ToKvmDialog } from '../failover/ToKvmDialog.tsx';
import { mayHaveReplica } from '../failover/vmPlaces.ts';
import { listed, whyNotMovable } from '../moves/movable.ts';
import { vms as words } from '../texts/vms.ts';
import { ConfirmActionDialog, type Confirmed } from './ConfirmActionDialog.tsx';
import { EsxiVmRow } from './EsxiVmRow.tsx';
import { keyOf, useEsxiActions } from './useEsxiActions.ts';

const { columns } = words;
const perPage = 25;

interface EsxiVmsPanelProps {
  cluster: Cluster;
  clusterId: string;
  vmware: ClusterVmware;
  move: (uuid: string) => void;
}

/** The VMs of all ESXi hosts, a page at a time. */
export function EsxiVmsPanel({ cluster, clusterId, vmware, move }: EsxiVmsPanelProps) {
  const { vms, moves } = vmware;
  const hasFailover = vmware.hosts.some(({ known }) => known.protected);
  const [toKvm, setToKvm] = useState<EsxiVm | null>(null);
  const [replicated, setReplicated] = useState<EsxiVm | null>(null);
  const backups = useConsole(selectLastBackups);
  const actions = useEsxiActions(clusterId);
  const [filter, setFilter] = useState('');
  const [wantedPage, setPage] = useState(1);
  const [asked, setAsked] = useState<Confirmed | null>(null);
  const found = vmware.listed.filter((vm) => matches(listed(vm), filter));
  const pages = Math.max(1, Math.ceil(found.length / perPage));
  const page = Math.min(wantedPage, pages);
  const running = vms.filter(runsNow).length;
  const find = (text: string): void => {
    setFilter(text);
    setPage(1);
  };
  return (
    <Panel
      title={words.title}
      summary={<span className="mm-dim">{words.summary(running, vms.length)}</span>}
      actions={
        vmware.listed.length <= 12 && filter === '' ? null : (
          <div className="mm-bar">
            <SearchInput
              aria-label={words.filter}
              placeholder={words.placeholder}
              value={filter}
              onChange={(_event, value) => find(value)}
              onClear={() => find('')}
              className="mm-filter"
            />
            {pages === 1 ? null : <span className="mm-dim">{words.page(page, pages)}</span>}
            {pages === 1 ? null : (
              <Pagination
                {...{ page, perPage, itemCount: found.length, perPageOptions: [] }}
                isCompact
                titles={{ paginationAriaLabel: words.pages }}
                onSetPage={(_event, next) => setPage(next)}
              />
            )}
          </div>
        )
      }
    >
      {[...actions.errors].map(([key, error]) => (
        <ErrorNotice
          key={key}
          error={error}
          retry={{ label: words.dismiss, run: () => actions.dismiss(key) }}
        />
      ))}
      {found.length === 0 ? (
        <p className="mm-dim">{vmware.listed.length === 0 ? words.none : words.noMatch}</p>
      ) : (
        <CopyActions clusterId={clusterId}>
          <Table aria-label={words.title} variant="compact">
            <Thead>
              <Tr>
                <Th width={hasFailover ? 25 : 35}>{columns.name}</Th>
                <Th>{columns.power}</Th>
                <Th>{columns.host}</Th>
                <Th>{columns.size}</Th>
                <Th>{columns.backup}</Th>
                {hasFailover ? <Th width={20}>{columns.failover}</Th> : null}
                <Th screenReaderText={columns.actions} />
              </Tr>
            </Thead>
            <Tbody>
              {found.slice((page - 1) * perPage, page * perPage).map((vm) => (
                <EsxiVmRow
                  key={keyOf(vm)}
                  clusterKey={cluster.key}
                  vm={vm}
                  copy={otherCopyOf(vm, vmware)}
                  backup={backups.get(vm.uuid)}
                  working={actions.working.get(keyOf(vm))}
                  whyNotMovable={whyNotMovable(vm, moves)}
                  act={(action) => (action === 'start' ? actions.run(vm, action) : setAsked({ vm, action }))}
                  move={() => move(vm.uuid)}
                  failover={
                    hasFailover ? (
                      <FailoverCell {...{ vm, vmware, clusterId }} clusterKey={cluster.key} />
                    ) : null
                  }
                  toKvm={() => setToKvm(vm)}
                  replicate={mayHaveReplica(vm, vmware) ? () => setReplicated(vm) : undefined}
                />
              ))}
            </Tbody>
          </Table>
        </CopyActions>
      )}
      {toKvm === null ? null : (
        <ToKvmDialog {...{ cluster, clusterId, vmware }} vm={toKvm} close={() => setToKvm(null)} />
      )}
      {replicated && (
        <ReplicaDialog
          {...{ cluster, clusterId, vmware }}
          vm={replicated}
          close={() => setReplicated(null)}
        />
      )}
      {asked === null ? null : (
        <ConfirmActionDialog
          {...asked}
          run={() => actions.run(asked.vm, asked.action)}
          close={() => setAsked(null)}
        />
      )}
    </Panel>
  );
}
