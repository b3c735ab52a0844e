import { Button, SearchInput, ToggleGroup, ToggleGroupItem } from '@patternfly/react-core';
import { VirtualMachineIcon } from '@patternfly/react-icons';
import { useDeferredValue, useMemo, useState } from 'react';
import { selectLastBackups } from '../../../health/site/backups.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { lacksReplica } from '../../../health/site/vms.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { ExportCsv } from '../../components/lists/ExportCsv.tsx';
import { kindOf } from '../../routes/site.ts';
import { useConsole, useConsoleClient } from '../../store/ConsoleContext.tsx';
import { matches } from '../../store/useClusterVms.ts';
import { ClusterHealth } from '../problems/ClusterHealth.tsx';
import { ReplicaOffer } from '../replicas/ReplicaOffer.tsx';
import { ImportButton } from '../vm-import/ImportButton.tsx';
import { ChosenVms } from './actions/ChosenVms.tsx';
import { Migrations } from './actions/Migrations.tsx';
import { VmActions } from './actions/VmActions.tsx';
import { VmProblems } from './actions/VmProblems.tsx';
import { NewVmButton } from './hardware/NewVmButton.tsx';
import { useChosen } from './list/useChosen.ts';
import { usefulColumns, VmColumns } from './list/VmColumns.tsx';
import { VmTable } from './list/VmTable.tsx';
import { vmLines } from './list/vmLines.ts';
import { inView, sortRows, type VmSort } from './list/vmList.ts';
import { useInventory } from './rows/inventory.ts';
import { texts, type VmView, vmViews } from './texts/list.ts';

export function VmsScreen({ cluster }: { cluster: Cluster }) {
  const { store } = useConsoleClient();
  const rows = useInventory(cluster.key);
  const [filter, setFilter] = useState('');
  const [view, setView] = useState<VmView>('all');
  const [sort, setSort] = useState<VmSort>({ column: 'name', direction: 'asc' });
  const words = useDeferredValue(filter);
  const noLoads = useMemo(() => ({}), []);
  const loads = useConsole((state) => (sort.column === 'cpu' ? state.sections.load : noLoads));
  const backups = useConsole(selectLastBackups);
  const shown = useMemo(
    () =>
      sortRows(
        rows.filter((row) => inView(row, view) && matches(row, words)),
        sort,
        loads,
        backups,
      ),
    [rows, view, words, sort, loads, backups],
  );
  const chosen = useChosen(shown);
  const columns = usefulColumns(rows, backups.size > 0);
  const [ticked = [], all = []] = [chosen.rows, rows].map((some) => some.flatMap(({ kvm }) => kvm ?? []));
  const views = vmViews
    .map((name) => ({ name, vms: rows.filter((row) => inView(row, name)).length }))
    .filter(({ name, vms }) => vms > 0 || name === 'all' || name === view);
  return (
    <Screen
      title={texts.title(cluster.name)}
      context={kindOf(cluster)}
      status={<ClusterHealth cluster={cluster} />}
      actions={
        <>
          <NewVmButton cluster={cluster} />
          <ImportButton cluster={cluster} />
          <VmColumns columns={columns} />
          <ExportCsv
            name={texts.file(cluster.name)}
            lines={() => vmLines(shown, store.getState().sections.load, selectLastBackups(store.getState()))}
          />
        </>
      }
    >
      <VmActions cluster={cluster}>
        <VmProblems rows={rows} />
        <ReplicaOffer cluster={cluster} rows={ticked.some(lacksReplica) ? ticked : all} />
        <div className="mm-bar">
          <SearchInput
            aria-label={texts.filter}
            placeholder={texts.placeholder}
            value={filter}
            onChange={(_event, value) => setFilter(value)}
            onClear={() => setFilter('')}
            className="mm-filter"
          />
          <ToggleGroup aria-label={texts.show}>
            {views.map(({ name, vms }) => (
              <ToggleGroupItem
                key={name}
                text={texts.view(name, vms)}
                isSelected={view === name}
                onChange={() => setView(name)}
              />
            ))}
          </ToggleGroup>
          <ChosenVms rows={chosen.rows} />
          <span className="mm-dim" role="status">
            {shown.length === rows.length ? '' : texts.shown(shown.length, rows.length)}
          </span>
        </div>
        {cluster.viewFrom.freshness === 'none' ? (
          <p>{texts.unknown}</p>
        ) : rows.length === 0 ? (
          <Nothing title={texts.none} icon={VirtualMachineIcon}>
            {texts.noneBody}
          </Nothing>
        ) : shown.length === 0 ? (
          <Nothing
            title={texts.noMatch}
            actions={
              <Button
                variant="link"
                onClick={() => {
                  setFilter('');
                  setView('all');
                }}
              >
                {texts.clear}
              </Button>
            }
          >
            {texts.hidden(rows.length)}
          </Nothing>
        ) : (
          <VmTable
            rows={shown}
            sort={sort}
            onSort={setSort}
            label={texts.title(cluster.name)}
            chosen={chosen}
            columns={columns}
          />
        )}
        <Migrations rows={rows} />
      </VmActions>
    </Screen>
  );
}
