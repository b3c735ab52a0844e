import { Button } from '@patternfly/react-core';
import { type ReactNode, useState } from 'react';
import { isVaultJob } from '../../../../contract/backups/backup.ts';
import { isChosen } from '../../../../contract/backups/chosenVms.ts';
import { isVaultPlace } from '../../../../contract/backups/vault.ts';
import { type JudgedBackup, noVmBackups, selectVmBackups } from '../../../../health/coverage/backupsOf.ts';
import { type BackupRow, selectBackups } from '../../../../health/site/backups.ts';
import { type Cluster } from '../../../../health/site/clusters.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { formatAge } from '../../../components/format.ts';
import { Fact } from '../../../components/layout/Fact.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { StaleBadge } from '../../../components/status/StaleBadge.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { useAction } from '../../../components/useAction.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { type BackupVms, useBackupVms } from '../../../store/useBackupVms.ts';
import { type BackupSite } from '../../backups/backupSite.ts';
import { backupWord, copiedWord, reasonOf } from '../../backups/backupWords.ts';
import { JobDialog } from '../../backups/jobs/JobDialog.tsx';
import { usePoints } from '../../backups/points/usePoints.ts';
import { RepositoryDialog } from '../../backups/RepositoryDialog.tsx';
import { VaultDialog } from '../../backups/vaults/VaultDialog.tsx';
import { useStored } from '../../backups/vms/useStored.ts';
import { ReplicaAsWayOut } from '../../replicas/ReplicaAsWayOut.tsx';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/page.ts';
import { IfHostDies } from './IfHostDies.tsx';

const words = texts.losses;

/** What the loss of its host, its storage or the site would cost, each with the button that lessens it. */
export function VmLosses({ cluster, row }: { cluster: Cluster; row: ShownVm }) {
  const vms = useBackupVms(cluster);
  const backups = useConsole(selectBackups)[cluster.key];
  const { rows, copies, survivesStorageUntil } =
    useConsole(selectVmBackups)[cluster.key]?.get(row.uuid) ?? noVmBackups;
  const now = useNow(60_000);
  const withoutJob = backups?.repositories.filter(
    ({ name }) => ![...rows, ...copies].some(({ repository }) => repository === name),
  );
  const [stored, unread] = useStored(cluster.id ?? '', withoutJob ?? []);
  const kept = stored.filter(({ uuid }) => uuid === row.uuid);
  const keptIn = (isVault: boolean) =>
    kept.map(
      ({ uuid, repository, last }) =>
        last &&
        Boolean(last.seal) === isVault && (
          <a
            key={repository}
            href={routeHref({ screen: 'restore-points', key: cluster.key, repository, uuid })}
          >
            {words.kept(repository, formatAge(last.at, now))}
          </a>
        ),
    );
  if (cluster.id === null || backups === undefined) return null;
  const site = { cluster, clusterId: cluster.id, backups, vms };
  const hasVaultCopy = copies.some(({ isInVault }) => isInVault);
  const jobs = backups.settings.jobs.filter((each) => isChosen(each.vms, row));
  const job = jobs.find(({ from }) => from === undefined)?.name;
  const awaitsVault = job && rows.length === 0 && jobs.some((each) => isVaultJob(backups.settings, each));
  const unused = backups.repositories.find(
    ({ name, folder }) => !isVaultPlace(folder) && !rows.some(({ repository }) => repository === name),
  )?.name;
  return (
    <Panel title={words.title}>
      <div className="mm-losses">
        <Fact name={words.host}>
          <IfHostDies cluster={cluster} row={row} />
        </Fact>
        <Fact name={words.storage}>
          <ReplicaAsWayOut clusterKey={cluster.key} uuid={row.uuid} />
          {rows.length === 0 ? <Status tone="warning">{words.noPoint(job)}</Status> : null}
          {keptIn(false)}
          {rows.map((each) => (
            <LastPoint
              key={each.job}
              clusterKey={cluster.key}
              row={each}
              warning={
                each.isBeside
                  ? words.beside(each.repository)
                  : each.isUntraced && words.untraced(each.repository)
              }
            >
              {each.last && <Proofs {...site} row={each} point={each.last.name} />}
            </LastPoint>
          ))}
          <DialogButton
            text={words.backUp(unused, backups.repositories.length === 0)}
            size="sm"
            isOffered={
              rows.length === 0 ? !job : survivesStorageUntil < now && rows.every(({ isBeside }) => isBeside)
            }
          >
            {(close) =>
              unused !== undefined ? (
                <JobDialog
                  {...site}
                  job={undefined}
                  proposed={{
                    name: `${row.name} to ${unused}`,
                    repository: unused,
                    choice: 'only',
                    only: [row.uuid],
                  }}
                  close={close}
                />
              ) : (
                <RepositoryDialog {...site} close={close} />
              )
            }
          </DialogButton>
        </Fact>
        <Fact name={words.site}>
          {hasVaultCopy ? null : (
            <Status tone="warning">{awaitsVault ? words.unreported : words.noVault}</Status>
          )}
          {keptIn(true)}
          {copies.map((each) => (
            <LastPoint
              key={each.job}
              clusterKey={cluster.key}
              row={each}
              warning={each.last !== undefined && each.safeUntil < now && words.deletable}
            />
          ))}
          <DialogButton text={words.toVault} size="sm" isOffered={!hasVaultCopy && rows.length > 0}>
            {(close) => <ToVault {...site} row={rows[0]} close={close} />}
          </DialogButton>
        </Fact>
      </div>
      {unread.length > 0 && <Status tone="unknown">{words.unread(unread)}</Status>}
    </Panel>
  );
}

interface Site extends BackupSite {
  vms: BackupVms;
}

function ToVault({ row, ...props }: Site & { row: BackupRow | undefined; close: () => void }) {
  const { settings } = props.backups;
  const [vault] = useState(settings.repositories.find(({ folder }) => isVaultPlace(folder))?.name);
  if (vault === undefined || row === undefined)
    return (
      <VaultDialog
        {...props}
        purpose="new"
        settings={settings}
        isEmbedded={props.cluster.viewFrom.embedded}
      />
    );
  const copying = {
    name: `${row.name} to ${vault}`,
    from: row.repository,
    repository: vault,
    only: [row.uuid],
  };
  return <JobDialog {...props} job={undefined} proposed={{ ...copying, choice: 'only' }} />;
}

function LastPoint(props: {
  clusterKey: string;
  row: JudgedBackup;
  warning: string | false;
  children?: ReactNode;
}) {
  const { clusterKey: key, row, children } = props;
  const warning = row.doubt ?? props.warning;
  const now = useNow();
  const { uuid, repository, host } = row;
  const { tone, word } = row.from === undefined ? backupWord(row, undefined, now) : copiedWord(row, now);
  return (
    <>
      <div>
        <Status tone={warning && tone === 'ok' ? 'warning' : tone}>{word}</Status>{' '}
        {host.freshness === 'live' ? null : <StaleBadge since={host.staleSince} />}
        <div className="mm-because">
          {reasonOf(row)} {warning}
        </div>
      </div>
      {children}
      <a href={routeHref({ screen: 'restore-points', key, repository, uuid })}>
        {words.inRepository(repository)}
      </a>
    </>
  );
}

/** When a restore point was last verified, and last booted. `point`: the newest. */
function Proofs({ clusterId, backups, row, point }: Site & { row: JudgedBackup; point: string }) {
  const call = useCall();
  const now = useNow();
  const { uuid, name, repository, host } = row;
  const { folder = '', through } = backups.repositories.find((each) => each.name === repository) ?? {};
  const tasks = backups.tasks.filter(({ vm }) => vm.uuid === uuid);
  const { points, error } = usePoints(
    { clusterId, node: through?.name ?? null, folder, vm: uuid },
    `${point} ${tasks.map(({ endedAt }) => endedAt).join()}`,
  );
  const ask = useAction((kind: 'verify' | 'test-boot' | 'back-up') =>
    call('backups.ask', {
      clusterId,
      node: host.name,
      request: { kind, vm: { uuid, name }, repository, point },
    }),
  );
  const isBackingUp = tasks.some(({ kind, endedAt }) => kind === 'back-up' && endedAt === undefined);
  const newestFirst = points?.points.toSorted((one, other) => other.at - one.at);
  const verified = newestFirst?.find((each) => each.verified)?.verified;
  const boot = newestFirst?.find((each) => each.boot)?.boot;
  const line = (kind: 'verify' | 'test-boot', at: number | undefined, isGood: boolean) => {
    const { passed, other, never, button } = words[kind];
    const task = tasks.find((each) => each.kind === kind);
    const isOfNewest = newestFirst?.[0]?.[kind === 'verify' ? 'verified' : 'boot'] !== undefined;
    const isBusy = task !== undefined && task.endedAt === undefined;
    return (
      <div>
        <Status tone={isBusy ? 'working' : isGood ? 'ok' : 'warning'}>
          {at === undefined
            ? never
            : `${isGood ? passed : other} ${formatAge(at, now)}${isOfNewest ? '' : words.older}`}
        </Status>{' '}
        <Button variant="link" isInline isDisabled={isBusy || ask.pending} onClick={() => void ask.run(kind)}>
          {button}
        </Button>
        <div className="mm-because">{task?.error?.message}</div>
      </div>
    );
  };
  return (
    <>
      {row.needsNew && (
        <Button
          variant="secondary"
          size="sm"
          isDisabled={ask.pending || isBackingUp}
          isLoading={isBackingUp}
          onClick={() => void ask.run('back-up')}
        >
          {words.backUpNow}
        </Button>
      )}
      {points && line('verify', verified?.at, verified?.problems.length === 0)}
      {points && line('test-boot', boot?.at, boot?.outcome === 'booted')}
      <ErrorNotice error={error ?? ask.error} />
    </>
  );
}
