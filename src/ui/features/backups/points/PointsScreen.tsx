import { Bullseye, Button, Spinner } from '@patternfly/react-core';
import { useState } from 'react';
import type { Retention } from '../../../../contract/backups/backup.ts';
import type { PointView } from '../../../../contract/backups/backupWork.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { isVaultPlace } from '../../../../contract/backups/vault.ts';
import { isTied } from '../../../../contract/host-api/protection.ts';
import {
  type BackupRow,
  retentionOf,
  selectBackups,
  type TaskRow,
  withoutLock,
} from '../../../../health/site/backups.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { responsibleInstance } from '../../../../health/site/vms.ts';
import { type ClusterVmware, selectVmware } from '../../../../health/site/vmware.ts';
import { minuteMs } from '../../../../util/units.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Nothing } from '../../../components/layout/Nothing.tsx';
import { Screen } from '../../../components/layout/Screen.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useAction } from '../../../components/useAction.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { useBackupVms } from '../../../store/useBackupVms.ts';
import { useClusterVms } from '../../../store/useClusterVms.ts';
import { backupWord, copiedWord } from '../backupWords.ts';
import { ChangesDialog } from '../changes/ChangesDialog.tsx';
import { FilesDialog } from '../files/FilesDialog.tsx';
import { TasksPanel } from '../TasksPanel.tsx';
import { texts } from '../texts/index.ts';
import { DownloadDialog } from './DownloadDialog.tsx';
import { PointsPanel, type PointsView } from './PointsPanel.tsx';
import { RestoreDialog } from './RestoreDialog.tsx';
import { ScreenDialog } from './ScreenDialog.tsx';
import { slotsOf } from './timeline/timeLine.ts';
import { usePoints } from './usePoints.ts';

const words = texts.points;

interface PointsScreenProps {
  cluster: Cluster;
  uuid: string;
  /** Name of the repository. */
  repository: string;
}

/** All restore points of a VM in one repository, and what can be done with them. */
export function PointsScreen({ cluster, uuid, repository }: PointsScreenProps) {
  const backups = useConsole((state) => selectBackups(state)[cluster.key]);
  const { nameOf, byUuid } = useBackupVms(cluster);
  const onKvm = useClusterVms(cluster).byUuid.get(uuid);
  // A host that is down cannot roll its VM back, so another one brings it back. That one checks that it runs nowhere.
  const isHostDown = cluster.view.members.some(
    ({ name, online }) => name === onKvm?.shown.host.name && !online,
  );
  const isOnKvm = onKvm !== undefined && onKvm.left === null && (onKvm.live || !isHostDown);
  const vmware = useConsole((state) => selectVmware(state)[cluster.key]);
  // The loss of its ESXi host is the usual reason to bring a VM back. The preview warns that it may still be there.
  const isOnEsxi = !isOnKvm && vmware?.vms.some((vm) => vm.uuid === uuid && vm.host.live) === true;
  const now = useNow();
  const row = [...(backups?.rows ?? []), ...(backups?.copies ?? [])].find(
    (each) => each.uuid === uuid && each.repository === repository,
  );
  const found = backups?.repositories.find((each) => each.name === repository);
  const tasks = (backups?.tasks ?? []).filter((task) => task.vm.uuid === uuid);
  const ended = tasks.filter(({ endedAt }) => endedAt !== undefined).length;
  const node = cluster.id === null ? null : (found?.through?.name ?? null);
  const read = usePoints(
    { clusterId: cluster.id ?? '', node, folder: found?.folder ?? '', vm: uuid },
    `${row?.last?.name} ${row?.points} ${ended}`,
  );
  const name = row?.name ?? (byUuid.has(uuid) ? undefined : read.points?.name) ?? nameOf(uuid);
  const status =
    row === undefined
      ? null
      : row.from === undefined
        ? backupWord(row, undefined, now)
        : copiedWord(row, now);
  return (
    <Screen
      title={words.title(name)}
      context={
        <a href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'backups' })}>{words.context}</a>
      }
      status={
        status === null ? null : (
          <>
            <Status tone={status.tone}>{status.word}</Status>
            {row?.next === undefined ? null : (
              <span className="mm-dim">
                {(row.from === undefined ? texts.vms.next : texts.vms.nextCopy)(momentWord(row.next, now))}
              </span>
            )}
          </>
        )
      }
    >
      {backups === undefined || found === undefined || cluster.id === null ? (
        <Nothing title={words.noRepository(repository)}>{words.noRepositoryHint}</Nothing>
      ) : (
        <Points
          clusterId={cluster.id}
          isEmbedded={cluster.viewFrom.embedded}
          hosts={cluster.hosts.filter(({ host }) => host?.freshness === 'live').map((each) => each.name)}
          row={row}
          retention={retentionOf(backups, { uuid, repository })}
          vm={{ uuid, name }}
          isGone={!isOnKvm && !isOnEsxi}
          holder={isOnKvm ? responsibleInstance(onKvm).host.name : undefined}
          mayStartElsewhere={onKvm !== undefined && onKvm.left !== null && !isTied(onKvm.shown.vm.protection)}
          isOnEsxi={isOnEsxi}
          vmware={vmware}
          folder={found.folder}
          repository={repository}
          node={node}
          read={read}
          isBypassed={found.vault?.isBypassed === true}
          tasks={tasks}
        />
      )}
    </Screen>
  );
}

interface PointsProps {
  clusterId: string;
  isEmbedded: boolean;
  /** Hosts that can be asked now. */
  hosts: string[];
  row: BackupRow | undefined;
  retention: Retention | undefined;
  vm: { uuid: string; name: string };
  /** True if no host has the VM any more. */
  isGone: boolean;
  /** The Linux host with the copy that is the VM. */
  holder: string | undefined;
  mayStartElsewhere: boolean;
  isOnEsxi: boolean;
  vmware: ClusterVmware | undefined;
  folder: string;
  repository: string;
  node: string | null;
  read: ReturnType<typeof usePoints>;
  /** True for a vault whose lock a host can go around. */
  isBypassed: boolean;
  tasks: readonly TaskRow[];
}

type Open =
  | { kind: 'restore' | 'files' | 'screen'; point: PointView }
  | { kind: 'changes' }
  | { kind: 'download'; work: 'verify' | 'testBoot'; point: PointView | undefined; request: Asked }
  | { kind: 'delete'; point: Pick<PointView, 'name' | 'at'> }
  | null;

type Asked = { kind: 'back-up' | 'copy' | 'verify' } | { kind: 'verify' | 'test-boot'; point: string };

function Points(props: PointsProps) {
  const { clusterId, isEmbedded, hosts, row, retention, vm, isGone, folder, repository, node, read, tasks } =
    props;
  const { points, error, again } = read;
  const call = useCall();
  const now = useNow(minuteMs);
  const [open, setOpen] = useState<Open>(null);
  const [view, setView] = useState<PointsView>({ kind: 'timeLine', point: null });
  /** An open dialog keeps asking this host, also while another one could be asked: it would begin again. */
  const [lastNode, setLastNode] = useState(node);
  if (node !== null && node !== lastNode && open === null) setLastNode(node);
  // The host that is responsible for the VM now. If there is none, any host that has the repository.
  const keeper = row?.host.freshness === 'live' ? row.host.name : node;
  const of = { clusterId, node: lastNode ?? '', folder, vm: vm.uuid };
  const order = (request: Asked) =>
    call('backups.ask', { clusterId, node: keeper ?? '', request: { ...request, vm, repository } });
  const ask = useAction(order);
  const check = (work: 'verify' | 'testBoot', point?: PointView): void => {
    const request: Asked =
      point === undefined
        ? { kind: 'verify' }
        : { kind: work === 'verify' ? work : 'test-boot', point: point.name };
    if (isVaultPlace(folder)) setOpen({ kind: 'download', work, point, request });
    else void ask.run(request);
  };
  const keep = useAction(async ({ name: point, kept }: PointView) => {
    await call('backups.keep', { ...of, point, keep: !kept });
    again();
  });
  const failed = error ?? ask.error ?? keep.error;
  return (
    <>
      {node === null ? (
        <Nothing title={words.notConnected}>{words.notConnectedHint(vm.name, shownPlace(folder))}</Nothing>
      ) : points === null && error === null ? (
        <Bullseye>
          <Spinner aria-label={words.reading} />
        </Bullseye>
      ) : (
        <>
          <div className="mm-bar">
            <Button
              // Once there are restore points, this screen is about restoring them.
              variant={points?.points.length === 0 ? 'primary' : 'secondary'}
              isDisabled={keeper === null || row === undefined || ask.pending}
              onClick={() => void ask.run({ kind: row?.from === undefined ? 'back-up' : 'copy' })}
            >
              {row?.from === undefined ? words.backUp : words.copy}
            </Button>
            <Button
              variant="secondary"
              isDisabled={keeper === null || ask.pending || points?.points.length === 0}
              onClick={() => check('verify')}
            >
              {words.verifyAll}
            </Button>
            <Button
              variant="secondary"
              isDisabled={(points?.points.length ?? 0) === 0 || isVaultPlace(folder)}
              onClick={() => setOpen({ kind: 'changes' })}
            >
              {words.showChanges}
            </Button>
          </div>
          <ErrorNotice error={failed} retry={{ label: words.tryAgain, run: again }} />
          <TasksPanel clusterId={clusterId} tasks={tasks} />
          {points === null ? null : points.points.length + points.damaged.length === 0 ? (
            <Nothing title={words.none}>{words.noneHint}</Nothing>
          ) : (
            <PointsPanel
              vm={vm.name}
              slots={slotsOf(
                props.isBypassed ? { ...points, points: points.points.map(withoutLock) } : points,
              )}
              retention={retention}
              of={of}
              view={view}
              setView={setView}
              actions={{
                restore: (point) => setOpen({ kind: 'restore', point }),
                files: (point) => setOpen({ kind: 'files', point }),
                verify: (point) => check('verify', point),
                testBoot: (point) => check('testBoot', point),
                showScreen: (point) => setOpen({ kind: 'screen', point }),
                keep: (point) => void keep.run(point),
                remove: isVaultPlace(folder) ? undefined : (point) => setOpen({ kind: 'delete', point }),
              }}
            />
          )}
        </>
      )}
      {open?.kind === 'restore' ? (
        <RestoreDialog
          clusterId={clusterId}
          vm={vm}
          repository={repository}
          place={of.folder}
          isEmbedded={isEmbedded}
          point={open.point}
          isGone={isGone}
          isOnEsxi={props.isOnEsxi}
          vmware={props.vmware}
          keeper={keeper ?? of.node}
          holder={props.holder}
          mayStartElsewhere={props.mayStartElsewhere}
          hosts={hosts}
          close={() => setOpen(null)}
        />
      ) : null}
      {open?.kind === 'download' ? (
        <DownloadDialog
          vm={vm.name}
          work={open.work}
          point={open.point}
          bytes={open.point === undefined ? points?.download : open.point.seal?.download}
          perform={() => order(open.request)}
          close={() => setOpen(null)}
        />
      ) : null}
      {open?.kind === 'changes' && points !== null ? (
        <ChangesDialog vm={vm.name} points={points.points} of={of} close={() => setOpen(null)} />
      ) : null}
      {open?.kind === 'screen' ? (
        <ScreenDialog vm={vm.name} point={open.point} of={of} close={() => setOpen(null)} />
      ) : null}
      {open?.kind === 'files' ? (
        <FilesDialog
          vm={vm}
          point={open.point}
          of={of}
          restore={() => setOpen({ kind: 'restore', point: open.point })}
          close={() => setOpen(null)}
        />
      ) : null}
      {open?.kind === 'delete' ? (
        <ActionDialog
          title={words.deletionTitle(momentWord(open.point.at, now))}
          action={words.deletion}
          isDanger
          perform={async () => {
            await call('backups.delete', { ...of, point: open.point.name });
            again();
          }}
          close={() => setOpen(null)}
        >
          <p>{words.deletionMeaning(vm.name)}</p>
        </ActionDialog>
      ) : null}
    </>
  );
}
