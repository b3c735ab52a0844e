import type { Operation } from '../../../contract/console-api/operation.ts';
import { type ClusterBackups, selectBackups, type TaskRow } from '../../../health/site/backups.ts';
import { type Cluster, selectClusters } from '../../../health/site/clusters.ts';
import { type Failover, selectFailovers } from '../../../health/site/failovers.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { memoize } from '../../../health/site/memoize.ts';
import type { HostSections } from '../../../health/site/state.ts';
import type { Tone } from '../../components/status/Status.tsx';
import type { Route } from '../../routes/routes.ts';
import { type ReportedRun, selectUpdateRuns } from '../../store/selectors/updateRuns.ts';
import type { ConsoleState } from '../../store/state.ts';
import { taskTitle, taskWords } from '../backups/backupWords.ts';
import { countsText, statusOf, titleOf } from '../history/failoverWords.ts';
import { movesSummary, movesTitle } from '../hosts/moveWords.ts';
import { isEnded, isPlanning, operationTone, overallProgress } from '../operations/progress.ts';
import { texts as operationTexts } from '../operations/texts.ts';
import { finishedHosts, runStatus } from '../updates/runWords.ts';
import { texts } from './texts.ts';

/** Something that is in progress or has just finished, wherever it runs and whoever requested it. */
export interface Task {
  id: string;
  title: string;
  tone: Tone;
  word: string;
  /** 0 to 100. Null if the progress is not known. */
  percent: number | null;
  startedAt: number;
  endedAt: number | null;
  /** The screen that shows the task in full, and can stop it. */
  route: Route;
}

/** Running tasks first, then finished ones, each group latest first. */
export const selectTasks = memoize(
  [
    (state: ConsoleState) => state.operations,
    (state: ConsoleState) => state.sections.failover,
    selectClusters,
    selectFailovers,
    selectBackups,
    selectUpdateRuns,
  ] as const,
  (operations, sections, clusters, failovers, backups, updates): Task[] =>
    [
      ...operations.map(operationTask),
      ...clusters.flatMap((cluster) => [
        ...(failovers[cluster.key] ?? []).flatMap((one) => failoverTask(cluster, one)),
        ...moveTasks(cluster, sections, operations),
        ...backupTasks(cluster, backups[cluster.key]),
        ...updateTask(cluster, updates[cluster.key]),
      ]),
    ].sort(
      (a, b) =>
        Number(a.endedAt !== null) - Number(b.endedAt !== null) ||
        (b.endedAt ?? b.startedAt) - (a.endedAt ?? a.startedAt),
    ),
);

const share = (part: number, whole: number): number | null => (whole === 0 ? null : (100 * part) / whole);

function operationTask(operation: Operation): Task {
  const { settled, total } = overallProgress(operation);
  return {
    id: operation.id,
    title: operation.title,
    tone: operationTone[operation.state],
    word: operationTexts.states[operation.state],
    percent: isEnded(operation) || isPlanning(operation) ? null : share(settled, total),
    startedAt: operation.startedAt,
    endedAt: operation.endedAt ?? null,
    route: { screen: 'activity', operationId: operation.id },
  };
}

function failoverTask({ key }: Cluster, failover: Failover): Task[] {
  // An interrupted failover is shown as a problem instead.
  if (failover.state === 'interrupted') return [];
  const { id, counts, begun, ended } = failover;
  const { tone, word } = statusOf(failover);
  return [
    {
      id,
      title: titleOf(failover),
      tone,
      word: ended === undefined ? countsText(counts) : word,
      percent: ended === undefined ? share(counts.running, counts.total) : null,
      startedAt: begun,
      endedAt: ended ?? null,
      route: { screen: 'failover', key, id },
    },
  ];
}

/**
 * VMs that a host migrates away or home. Migrations requested in this console are already listed as
 * operations.
 */
function moveTasks(
  { hosts }: Cluster,
  sections: HostSections['failover'],
  operations: readonly Operation[],
): Task[] {
  const own = new Set(
    operations.flatMap(({ kind, steps }) => (kind === 'vm-migration' ? steps.map(({ id }) => id) : [])),
  );
  return hosts.flatMap(({ host }): Task[] => {
    const moves = host === null ? undefined : sections[host.id]?.moves;
    if (host === null || moves === undefined || moves.vms.every(({ uuid }) => own.has(uuid))) return [];
    const { vms, startedAt, endedAt } = moves;
    const failed = vms.some(({ state }) => state === 'failed');
    return [
      asKnown(host, {
        id: `moves of ${host.id}`,
        title: texts.moves(host.name, movesTitle(moves)),
        tone: endedAt === undefined ? 'working' : failed ? 'warning' : 'ok',
        word: movesSummary(moves),
        percent:
          endedAt === undefined
            ? share(vms.filter(({ state }) => state === 'moved').length, vms.length)
            : null,
        startedAt,
        endedAt: endedAt ?? null,
        route: { screen: 'host', hostId: host.id },
      }),
    ];
  });
}

/**
 * Scheduled backups come by the dozen. Of the finished ones, this lists only those that an admin requested or
 * that failed.
 */
function backupTasks({ key }: Cluster, backups: ClusterBackups | undefined): Task[] {
  const isListed = ({ state, by }: TaskRow): boolean =>
    state === 'running' || state === 'failed' || (by !== undefined && state !== 'waiting');
  return (backups?.tasks ?? []).filter(isListed).map((task) =>
    asKnown(task.host, {
      id: task.id,
      title: texts.backup(taskTitle(task), task.vm.name),
      ...taskWords[task.state],
      percent: task.state === 'running' && task.share !== undefined ? 100 * task.share : null,
      startedAt: task.startedAt ?? task.askedAt,
      endedAt: task.endedAt ?? null,
      route: { screen: 'cluster', key, tab: 'backups' },
    }),
  );
}

function updateTask({ key, name }: Cluster, reported: ReportedRun | undefined): Task[] {
  if (reported === undefined) return [];
  const { run, from } = reported;
  const isRunning = run.state === 'running';
  return [
    asKnown(from, {
      id: run.id,
      title: texts.update(name),
      ...runStatus(run),
      percent: isRunning ? share(finishedHosts(run), run.hosts.length) : null,
      startedAt: run.startedAt,
      endedAt: isRunning ? null : (run.endedAt ?? run.startedAt),
      route: { screen: 'update', key },
    }),
  ];
}

/** While its host does not answer, it is not known whether a task continues. */
const asKnown = (host: HostIdentity, task: Task): Task =>
  host.freshness === 'live' || task.endedAt !== null
    ? task
    : { ...task, tone: 'unknown', word: texts.unknown, percent: null };
