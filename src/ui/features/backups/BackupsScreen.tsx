import { Bullseye, Button, Spinner } from '@patternfly/react-core';
import { useState } from 'react';
import { type ClusterBackups, type Repository, selectBackups } from '../../../health/site/backups.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { download } from '../../components/lists/download.ts';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { Age } from '../../components/time/Age.tsx';
import { kindOf } from '../../routes/site.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { useBackupVms } from '../../store/useBackupVms.ts';
import { ReportButton } from '../report/ReportButton.tsx';
import { JobsPanel } from './jobs/JobsPanel.tsx';
import { RepositoriesPanel } from './RepositoriesPanel.tsx';
import { RepositoryDialog } from './RepositoryDialog.tsx';
import { LostSettingsPanel } from './recovery/LostSettingsPanel.tsx';
import { TasksPanel } from './TasksPanel.tsx';
import { texts } from './texts/index.ts';
import { VaultDialog } from './vaults/VaultDialog.tsx';
import { VaultsPanel } from './vaults/VaultsPanel.tsx';
import { type Purpose } from './vaults/vaultForm.ts';
import { LostVmsPanel } from './vms/LostVmsPanel.tsx';
import { recoverySheet } from './vms/recovery.ts';
import { UnusableVmsPanel } from './vms/UnusableVmsPanel.tsx';
import { useStored } from './vms/useStored.ts';
import { VmBackupsPanel } from './vms/VmBackupsPanel.tsx';

const words = texts.page;

/** The backups of a cluster: its VMs, tasks, jobs and repositories. */
export function BackupsScreen({ cluster }: { cluster: Cluster }) {
  const backups = useConsole((state) => selectBackups(state)[cluster.key]);
  return (
    <Screen
      title={words.title(cluster.name)}
      context={kindOf(cluster)}
      actions={
        <>
          <ReportButton cluster={cluster} />
          {backups === undefined || backups.settings.jobs.length === 0 ? null : (
            <SheetButton name={cluster.name} backups={backups} />
          )}
        </>
      }
      status={backups === undefined ? null : <Edited backups={backups} />}
    >
      <Body cluster={cluster} backups={backups} />
    </Screen>
  );
}

function Body({ cluster, backups }: { cluster: Cluster; backups: ClusterBackups | undefined }) {
  const vms = useBackupVms(cluster);
  const [dialog, setDialog] = useState<'set-up' | 'recovery' | null>(null);
  const [vault, setVault] = useState<{ purpose: Purpose; repository?: Repository | undefined } | null>(null);
  const { id } = cluster;
  const [stored, unread, readAgain] = useStored(id ?? '', backups?.repositories ?? []);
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
      <TasksPanel clusterId={id} tasks={backups.tasks} />
      {backups.settings.repositories.length === 0 ? (
        <Nothing
          title={words.none}
          actions={
            <>
              <Button isDisabled={!backups.live} onClick={() => setDialog('set-up')}>
                {words.setUp}
              </Button>
              <Button variant="secondary" isDisabled={!backups.live} onClick={() => setDialog('recovery')}>
                {texts.singleHost.restore}
              </Button>
              <Button
                variant="secondary"
                isDisabled={!backups.live}
                onClick={() => setVault({ purpose: 'open' })}
              >
                {texts.vaults.open}
              </Button>
            </>
          }
        >
          {words.why}
        </Nothing>
      ) : (
        <>
          <VmBackupsPanel cluster={cluster} clusterId={id} backups={backups} vms={vms} stored={stored} />
          {unread.length > 0 && <Status tone="unknown">{texts.lostVms.unread(unread)}</Status>}
          <LostVmsPanel cluster={cluster} clusterId={id} backups={backups} vms={vms} stored={stored} />
          <UnusableVmsPanel cluster={cluster} backups={backups} vms={vms} stored={stored} />
          {vms.rows.length === 0 ? null : (
            <LostSettingsPanel cluster={cluster} clusterId={id} backups={backups} stored={stored} />
          )}
          <div className="mm-halves">
            <JobsPanel clusterId={id} backups={backups} vms={vms} />
            <RepositoriesPanel clusterId={id} backups={backups} add={() => setDialog('set-up')} />
          </div>
          <VaultsPanel
            cluster={cluster}
            clusterId={id}
            backups={backups}
            edit={(purpose, repository) => setVault({ purpose, repository })}
          />
        </>
      )}
      {vault === null ? null : (
        <VaultDialog
          {...vault}
          clusterId={id}
          settings={backups.settings}
          isEmbedded={cluster.viewFrom.embedded}
          close={() => {
            setVault(null);
            // Fingerprints, or the day of an intrusion, change which copies can be restored.
            readAgain();
          }}
        />
      )}
      {/* Stays open if another admin creates the first repository meanwhile. */}
      {dialog !== null ? (
        <RepositoryDialog
          cluster={cluster}
          backups={backups}
          vms={vms}
          isRecovery={dialog === 'recovery'}
          close={() => setDialog(null)}
        />
      ) : null}
    </>
  );
}

function SheetButton({ name, backups: { settings, rows } }: { name: string; backups: ClusterBackups }) {
  const vms = [...new Set(rows.map((row) => row.name))];
  const save = (): void =>
    download({
      name: `recovery-${name}.txt`,
      type: 'text/plain',
      text: recoverySheet(name, settings, vms, Date.now()),
    });
  return (
    <Button variant="secondary" onClick={save}>
      {texts.recovery.sheet}
    </Button>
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
