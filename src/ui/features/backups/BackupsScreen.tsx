import { Bullseye, Button, Spinner } from '@patternfly/react-core';
import { useState } from 'react';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Age } from '../../components/time/Age.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { type ClusterBackups, selectBackups } from '../../store/selectors/backups.ts';
import type { Cluster } from '../../store/selectors/clusters.ts';
import { useClusterVms } from '../../store/useClusterVms.ts';
import { JobsPanel } from './jobs/JobsPanel.tsx';
import { RepositoriesPanel } from './RepositoriesPanel.tsx';
import { RepositoryDialog } from './RepositoryDialog.tsx';
import { TasksPanel } from './TasksPanel.tsx';
import { texts } from './texts/index.ts';
import { LostVmsPanel } from './vms/LostVmsPanel.tsx';
import { useStored } from './vms/useStored.ts';
import { VmBackupsPanel } from './vms/VmBackupsPanel.tsx';

const words = texts.page;

/** The backups of a cluster: its VMs, tasks, jobs and repositories. */
export function BackupsScreen({ cluster }: { cluster: Cluster }) {
  const backups = useConsole((state) => selectBackups(state)[cluster.key]);
  return (
    <Screen
      title={words.title(cluster.name)}
      context={words.context}
      status={backups === undefined ? null : <Edited backups={backups} />}
    >
      <Body cluster={cluster} backups={backups} />
    </Screen>
  );
}

function Body({ cluster, backups }: { cluster: Cluster; backups: ClusterBackups | undefined }) {
  const vms = useClusterVms(cluster);
  const [isSettingUp, setSettingUp] = useState(false);
  const { id } = cluster;
  const stored = useStored(id ?? '', backups?.repositories ?? []);
  if (id === null) {
    return <Nothing title={words.notManaged}>{words.notManagedWhy}</Nothing>;
  }
  if (backups === undefined) {
    return cluster.viewFrom.freshness === 'live' ? (
      <Bullseye>
        <Spinner aria-label={words.reading} />
      </Bullseye>
    ) : (
      <Nothing title={words.notConnected}>{words.notConnectedHint}</Nothing>
    );
  }
  return (
    <>
      {backups.settings.repositories.length === 0 ? (
        <Nothing
          title={words.none}
          actions={
            <Button isDisabled={!backups.live} onClick={() => setSettingUp(true)}>
              {words.setUp}
            </Button>
          }
        >
          {words.why}
        </Nothing>
      ) : (
        <>
          <TasksPanel clusterId={id} tasks={backups.tasks} />
          <VmBackupsPanel cluster={cluster} clusterId={id} backups={backups} vms={vms} stored={stored} />
          <LostVmsPanel cluster={cluster} vms={vms} stored={stored} />
          <div className="mm-halves">
            <JobsPanel clusterId={id} backups={backups} vms={vms} />
            <RepositoriesPanel clusterId={id} backups={backups} add={() => setSettingUp(true)} />
          </div>
        </>
      )}
      {/* Stays open if another admin creates the first repository meanwhile. */}
      {isSettingUp ? (
        <RepositoryDialog
          clusterId={id}
          backups={backups}
          hosts={cluster.hosts.filter(({ member }) => member !== null).map(({ name }) => name)}
          isEmbedded={cluster.viewFrom.embedded}
          vms={vms}
          close={() => setSettingUp(false)}
        />
      ) : null}
    </>
  );
}

function Edited({ backups: { editedAt, editedBy, live, from } }: { backups: ClusterBackups }) {
  return (
    <span className="mm-dim">
      {editedAt === undefined ? null : (
        <>
          {words.setBy(editedBy ?? '')}, <Age at={editedAt} />
        </>
      )}{' '}
      {live ? null : <StaleBadge since={from.staleSince} />}
    </span>
  );
}
