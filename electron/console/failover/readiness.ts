import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from 'pino';
import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import type { Readiness } from '../../../src/contract/cluster/plan.ts';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import type {
  ClusterReadiness,
  ConsoleEvent,
  HostView,
} from '../../../src/contract/console-api/consoleApi.ts';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import type { SectionName } from '../../../src/contract/host-api/hostState.ts';
import {
  eachOf,
  noQuestion,
  type Question,
  readinessQuestion,
} from '../../../src/health/readiness/question.ts';
import type { ClusterInput } from '../../../src/planner/input.ts';
import type { Clock } from '../clock.ts';
import { isOnline } from '../clusters/clusterRef.ts';
import { readClusterState } from '../clusters/clusterState.ts';
import { vmwareOf } from '../clusters/keeper.ts';
import type { EventHub } from '../events.ts';
import { isSimilar } from './alike.ts';
import { startTimeProblems } from './startTimes.ts';

/** Minimum pause between two calculations. */
const PAUSE_MS = 1_000;
/** Time to wait after the first change, so that related changes are included. */
const SETTLE_MS = 100;
/**
 * The pause after a calculation is this many times its duration. In a large cluster that changes constantly,
 * calculations therefore use a twentieth of a processor and leave the rest for other work.
 */
const PAUSE_FACTOR = 19;
/** Normal fluctuation of measured values is ignored for this long. */
const AGE_MS = 30_000;

const neededSections: ReadonlySet<SectionName> = new Set([
  'system',
  'load',
  'vms',
  'cluster',
  'quorumDisks',
  'policy',
  'vmware',
]);

export interface ReadinessOptions {
  views: () => readonly HostView[];
  events: EventHub;
  clock: Clock;
  logger: Logger;
  /** The known past failovers of a cluster. */
  records: (clusterId: string) => readonly FailoverRecord[];
}

/**
 * Keeps up to date what would happen if a host failed now, for every host of every cluster that has a host
 * online.
 */
export interface ReadinessKeeper {
  list(): ClusterReadiness[];
  dispose(): void;
}

export function keepReadiness({ views, events, clock, logger, records }: ReadinessOptions): ReadinessKeeper {
  const known = new Map<string, { question: Question; answer: ClusterReadiness }>();
  let timer: NodeJS.Timeout | undefined;
  let looking = false;
  /** True if something has changed since the last calculation started. */
  let changed = false;
  let disposed = false;
  /** Earliest time of the next calculation, as returned by `performance.now`. */
  let notBefore = 0;

  const schedule = () => {
    if (changed) return;
    changed = true;
    if (looking || disposed) return;
    timer = setTimeout(() => void look(), Math.max(SETTLE_MS, notBefore - performance.now()));
  };

  const look = async () => {
    changed = false;
    looking = true;
    let worked = 0;
    for (const [id, question] of questionsOf(views(), records, logger)) {
      const last = known.get(id);
      if (last !== undefined && isAnswered(question, last, clock.now())) continue;
      const at = clock.now();
      const { hosts, problems, milliseconds } = await answer(question, () => disposed, logger);
      worked += milliseconds;
      if (disposed) return;
      const readiness = { clusterId: id, at, hosts, problems, toKvm: question.toKvm };
      known.set(id, { question, answer: readiness });
      events.emit('cluster.readiness', readiness);
    }
    const there = clusterIds(views());
    for (const id of [...known.keys()]) {
      if (there.has(id)) continue;
      known.delete(id);
      events.emit('cluster.readinessRemoved', { clusterId: id });
    }
    looking = false;
    notBefore = performance.now() + Math.max(PAUSE_MS, PAUSE_FACTOR * worked);
    if (!changed) return;
    changed = false;
    schedule();
  };

  const end = events.onEvent((event) => {
    if (isNeeded(event)) schedule();
  });
  return {
    list: () => [...known.values()].map((one) => one.answer),
    dispose() {
      disposed = true;
      end();
      clearTimeout(timer);
    },
  };
}

const neededEvents: ReadonlySet<string> = new Set(['host.connection', 'host.added', 'host.removed']);

/** True if the event can affect a plan. */
const isNeeded = (event: ConsoleEvent): boolean =>
  neededEvents.has(event.name) || (event.name === 'host.section' && neededSections.has(event.data.section));

function clusterIds(views: readonly HostView[]): Set<string> {
  return new Set(
    views.flatMap((view) => {
      const { cluster, vmware } = view.sections;
      const failsOver = !cluster?.alone || vmware?.settings.hosts.some((host) => host.protected);
      return isOnline(view) && cluster?.engine === 'running' && failsOver && cluster.id !== undefined
        ? [cluster.id]
        : [];
    }),
  );
}

function questionsOf(
  views: readonly HostView[],
  records: ReadinessOptions['records'],
  logger: Logger,
): Map<string, Question> {
  const questionAbout = (id: string): Question => {
    try {
      const state = readClusterState(views, id);
      const slowStarts = startTimeProblems((state.policy ?? initialPolicy).failover, records(id));
      return readinessQuestion(state, vmwareOf(views, id), slowStarts);
    } catch (thrown) {
      // One host with odd reports must not end the readiness of all clusters.
      logger.info({ clusterId: id, err: thrown }, 'the reports of a cluster make no sense');
      return { ...noQuestion, problems: [failed(thrown)] };
    }
  };
  return new Map([...clusterIds(views)].map((id) => [id, questionAbout(id)]));
}

function isAnswered(
  question: Question,
  last: { question: Question; answer: ClusterReadiness },
  now: number,
): boolean {
  const { inputs, ...rest } = question;
  const { inputs: lastInputs, ...lastRest } = last.question;
  const isAlike = (input: ClusterInput, index: number) =>
    lastInputs[index] !== undefined && isSimilar(input, lastInputs[index]);
  if (!isDeepStrictEqual(rest, lastRest) || !inputs.every(isAlike)) return false;
  return now - last.answer.at < AGE_MS || isDeepStrictEqual(inputs, lastInputs);
}

/** Calculates one host at a time and lets other work run in between. */
async function answer(question: Question, disposed: () => boolean, logger: Logger) {
  const hosts: Readiness[] = [];
  let milliseconds = 0;
  try {
    const plans = eachOf(question.inputs);
    for (;;) {
      const began = performance.now();
      const next = plans.next();
      milliseconds += performance.now() - began;
      if (next.done === true || disposed()) break;
      if (question.of.has(next.value.host)) hosts.push(forTheOverview(next.value, question.silent));
      await nextTurn();
    }
    return { hosts, problems: question.problems, milliseconds };
  } catch (thrown) {
    logger.error({ err: thrown }, 'readiness failed');
    return { hosts: [], problems: [failed(thrown), ...question.problems], milliseconds };
  }
}

/**
 * Removes the reasons why a started VM is not on other hosts: in a large cluster they amount to megabytes. A
 * forecast of this failure includes them.
 */
function forTheOverview({ host, plan }: Readiness, silent: ReadonlySet<string>): Readiness {
  return {
    host,
    plan: {
      ...plan,
      vms: plan.vms.map((vm) => (vm.outcome === 'start' ? { ...vm, refused: [] } : vm)),
      hosts: plan.hosts.filter((forecast) => !silent.has(forecast.host)),
    },
  };
}

function failed(thrown: unknown): Finding {
  const { message, remedy } = toErrorInfo(thrown);
  return {
    id: 'readiness-failed',
    severity: 'error',
    title: 'The effect of a failure cannot be calculated.',
    cause: message,
    remedy,
  };
}
