import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Screen } from '../../components/layout/Screen.tsx';
import { ExportCsv } from '../../components/lists/ExportCsv.tsx';
import { useConsoleClient } from '../../store/ConsoleContext.tsx';
import { ClusterActions } from '../deploy/ClusterActions.tsx';
import { AddHostDialog } from '../host-connection/AddHostDialog.tsx';
import { ClusterHealth } from '../problems/ClusterHealth.tsx';
import { EsxiHostsPanel } from '../vmware/hosts/EsxiHostsPanel.tsx';
import { HostsTable } from './list/HostsTable.tsx';
import { hostLines } from './list/hostLines.ts';
import { ClusterCharts } from './panels/ClusterCharts.tsx';
import { texts } from './texts/index.ts';

const words = texts.list;

export function ClusterHostsScreen({ cluster }: { cluster: Cluster }) {
  const { store } = useConsoleClient();
  const [connecting, setConnecting] = useState<string | null>(null);
  return (
    <Screen
      title={words.title(cluster.name)}
      context={words.context}
      status={<ClusterHealth cluster={cluster} />}
      actions={
        <>
          <ExportCsv
            name={words.file(cluster.name)}
            lines={() => hostLines(cluster.hosts, store.getState().sections)}
          />
          <ClusterActions cluster={cluster} />
        </>
      }
    >
      <HostsTable
        label={words.title(cluster.name)}
        rows={cluster.hosts}
        cluster={cluster}
        absentAction={(name) => (
          <Button variant="link" isInline onClick={() => setConnecting(name)}>
            {words.connectTo(name)}
          </Button>
        )}
      />
      <EsxiHostsPanel cluster={cluster} isBrief />
      <ClusterCharts cluster={cluster} />
      {connecting === null ? null : (
        <AddHostDialog suggestedAddress={connecting} close={() => setConnecting(null)} />
      )}
    </Screen>
  );
}
