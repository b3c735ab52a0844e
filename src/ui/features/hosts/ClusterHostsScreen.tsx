import { SearchInput } from '@patternfly/react-core';
import { useState } from 'react';
import type { Cluster } from '../../../health/site/clusters.ts';
import { ActionMenu } from '../../components/ActionMenu.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { ExportCsv } from '../../components/lists/ExportCsv.tsx';
import { kindOf } from '../../routes/site.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useConsoleClient } from '../../store/ConsoleContext.tsx';
import { matches } from '../../store/useClusterVms.ts';
import { ClusterActions } from '../deploy/ClusterActions.tsx';
import { AddHostDialog } from '../host-connection/AddHostDialog.tsx';
import { ClusterHealth } from '../problems/ClusterHealth.tsx';
import { UpdateLink } from '../updates/UpdateLink.tsx';
import { ProtectButton } from '../vmware/failover/ProtectDialog.tsx';
import { LogInDialog } from '../vmware/hosts/LogInDialog.tsx';
import { WorkstationLogInDialog } from '../vmware/hosts/WorkstationLogInDialog.tsx';
import { screen as vmwareWords } from '../vmware/texts/hosts.ts';
import { HostsTable } from './list/HostsTable.tsx';
import { hostLines } from './list/hostLines.ts';
import { useHosts } from './list/inventoryHost.ts';
import { ClusterCharts } from './panels/ClusterCharts.tsx';
import { texts } from './texts/index.ts';

const words = texts.list;

export function ClusterHostsScreen({ cluster }: { cluster: Cluster }) {
  const { store } = useConsoleClient();
  const [filter, setFilter] = useState('');
  const [adding, setAdding] = useState<'linux' | 'esxi' | 'workstation' | null>(null);
  const rows = useHosts(cluster).filter((row) =>
    matches({ ...row, uuid: row.address, home: row.status.word, runningOn: [] }, filter),
  );
  const close = () => setAdding(null);
  const kinds = [
    { label: words.addLinux, onClick: () => setAdding('linux') },
    { label: vmwareWords.add, onClick: () => setAdding('esxi') },
    { label: vmwareWords.addWorkstation, onClick: () => setAdding('workstation') },
  ];
  return (
    <Screen
      title={words.title(cluster.name)}
      context={kindOf(cluster)}
      status={<ClusterHealth cluster={cluster} />}
      actions={
        <>
          {cluster.viewFrom.embedded ? null : <ActionMenu text={words.add} items={kinds} />}
          <UpdateLink cluster={cluster} />
          <ExportCsv
            name={words.file(cluster.name)}
            lines={() => hostLines(rows, store.getState().sections)}
          />
          <ClusterActions cluster={cluster} />
        </>
      }
    >
      <div className="mm-bar">
        <SearchInput
          aria-label={words.filter}
          placeholder={words.filter}
          value={filter}
          onChange={(_event, value) => setFilter(value)}
          className="mm-filter"
        />
        <ProtectButton cluster={cluster} />
      </div>
      <div className="mm-panel mm-scroll-x">
        <HostsTable label={words.title(cluster.name)} rows={rows} cluster={cluster} />
      </div>
      <ClusterCharts cluster={cluster} />
      {adding === 'linux' ? (
        <AddHostDialog added={() => navigate({ screen: 'hosts' })} close={close} />
      ) : null}
      {adding === 'esxi' ? <LogInDialog close={close} /> : null}
      {adding === 'workstation' ? <WorkstationLogInDialog close={close} /> : null}
    </Screen>
  );
}
