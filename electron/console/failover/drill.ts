import { expectedOf } from '../../../src/contract/cluster/drill.ts';
import { drillDifferences } from '../../../src/contract/cluster/drillOutcome.ts';
import {
  type FailoverRecord,
  type FailoverSummary,
  summaryOf,
} from '../../../src/contract/cluster/failover.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import type { FindingId } from '../../../src/contract/findingIds.ts';
import { ask, onlineMembers, quorateMember } from '../clusters/ask.ts';
import { findCluster, knownCluster } from '../clusters/clusterRef.ts';
import { isEsxiHost, keeperMember } from '../clusters/keeper.ts';
import { until } from '../host-power/until.ts';
import type { OperationContext } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { fetchRecord } from './records.ts';

export const FENCE_MS = 5 * 60_000;
/** A long list of VMs takes time to start. */
const FAILOVER_MS = 30 * 60_000;
/** A server may take this long to boot. */
const RETURN_MS = 15 * 60_000;

interface DrillOptions {
  sessions: Sessions;
  clusterId: string;
  target: string;
  /** The admin who started the drill. */
  by: string;
}

/**
 * Rehearses the failure of a host, fences it for real, and follows its failover to the end. The findings
 * compare the result with the rehearsal. Throws `conflict` before anything is changed if the failover could
 * not start.
 */
export async function runDrill(
  { sessions, clusterId, target, by }: DrillOptions,
  { step, finding, signal }: OperationContext,
): Promise<void> {
  const cluster = findCluster(sessions.views(), clusterId);
  const isEsxi = isEsxiHost(sessions.views(), clusterId, target);
  const { name, session } = isEsxi
    ? keeperMember(sessions, clusterId)
    : quorateMember(sessions, cluster, (member) => member !== target);
  const during = async <T>(
    id: string,
    title: string,
    host: string | null,
    work: () => Promise<T>,
  ): Promise<T> => {
    step(id, { host, title, state: 'running' });
    try {
      const result = await work();
      step(id, { state: 'done' });
      return result;
    } catch (error) {
      step(id, { state: signal.aborted ? 'cancelled' : 'failed' });
      throw error;
    }
  };

  const rehearsal = await during('drill/rehearse', `${name} rehearses the failure of ${target}`, name, () =>
    isEsxi
      ? ask(session, 'vmware.rehearse', { target }, { timeoutMs: FENCE_MS })
      : ask(session, 'drill.rehearse', { target }),
  );
  const obstacle = rehearsal.findings.find(({ severity }) => severity === 'error');
  if (obstacle !== undefined) throw refused(target, obstacle);
  const known = new Set(failoversOf(sessions, clusterId, target).map(({ id }) => id));

  const seconds = await during('drill/fence', `${name} fences ${target}`, target, async () => {
    const result = await session
      .vmcl()
      .call(
        isEsxi ? 'vmware.drill' : 'drill.begin',
        { target, by, expected: expectedOf(rehearsal) },
        { signal, timeoutMs: FENCE_MS, onProgress: (detail) => step('drill/fence', { detail }) },
      );
    if (!result.ok) throw notFenced(target, result.problem);
    return result.seconds;
  });
  finding(good('fenced', `${target} was fenced in ${seconds.toFixed(1)} s.`, target));

  if (rehearsal.vms.length === 0) {
    finding(
      good('nothing-to-take-over', `No VMs were running on ${target}, so none had to restart.`, target),
    );
  } else {
    const record = await during('drill/failover', `The others start the VMs of ${target}`, null, () =>
      waitForFailover({ sessions, clusterId, target, known, signal }),
    );
    for (const each of record === null ? [returnedFirst(target)] : compared(record, target)) finding(each);
  }
  if (isEsxi) {
    const title = `${target} stays off until you switch it on.`;
    finding({ id: 'drill-result', severity: 'info', host: target, subject: 'power', title });
    return;
  }
  await during('drill/return', `Wait until ${target} is a member again`, target, () =>
    until(
      () => isMember(sessions, clusterId, target),
      { withinMs: RETURN_MS, signal },
      `${target} was fenced but is not a member again.`,
    ),
  );
}

/** Failovers and rejoins of this host, as listed by all online hosts. */
const failoversOf = (sessions: Sessions, clusterId: string, target: string): FailoverSummary[] =>
  onlineMembers(sessions, knownCluster(sessions.views(), clusterId)).flatMap(({ session }) =>
    (session.view().sections.history?.failovers ?? []).filter(({ failed }) => failed.includes(target)),
  );

/** Resolves with the record of the failover. Null if the host was back first. */
async function waitForFailover({
  sessions,
  clusterId,
  target,
  known,
  signal,
}: Pick<DrillOptions, 'sessions' | 'clusterId' | 'target'> & {
  known: ReadonlySet<string>;
  signal: AbortSignal;
}): Promise<FailoverRecord | null> {
  let end: DrillEnd | undefined;
  await until(
    () => {
      end = drillEnd(failoversOf(sessions, clusterId, target).filter(({ id }) => !known.has(id)));
      return end !== undefined;
    },
    { withinMs: FAILOVER_MS, signal },
    `The failover of ${target} has not finished.`,
  );
  return end?.failover === undefined ? null : await fetchRecord(sessions, clusterId, end.failover);
}

interface DrillEnd {
  /**
   * Id of the record. Absent if the host was back before the others started its VMs, and started them itself.
   */
  failover?: string;
}

/**
 * How the failure of a host ended, according to the failovers and rejoins listed since. Undefined if it has
 * not ended. Pure.
 */
export function drillEnd(
  since: readonly Pick<FailoverSummary, 'id' | 'kind' | 'ended'>[],
): DrillEnd | undefined {
  const failovers = since.filter(({ kind }) => kind === 'failover');
  const ended = failovers.find((one) => one.ended !== undefined);
  if (ended !== undefined) return { failover: ended.id };
  const isBack = since.some((one) => one.kind === 'rejoin' && one.ended !== undefined);
  return failovers.length === 0 && isBack ? {} : undefined;
}

const isMember = (sessions: Sessions, clusterId: string, target: string): boolean =>
  onlineMembers(sessions, knownCluster(sessions.views(), clusterId)).some(
    ({ name, session }) =>
      name !== target &&
      session
        .view()
        .sections.cluster?.members.some(
          (member) => member.name === target && member.online && member.pacemaker?.state === 'online',
        ) === true,
  );

/** Compares the failover with its rehearsal. */
export function compared(record: FailoverRecord, target: string): Finding[] {
  const { total, running } = summaryOf(record).counts;
  const from = record.times.detected ?? record.times.begun;
  const took = (((record.times.ended ?? from) - from) / 1000).toFixed(0);
  const result = `${running} of ${total} VMs were running again ${took} s after the loss of ${target} was detected.`;
  const differences = drillDifferences(record) ?? [];
  return [
    { id: 'drill-result', severity: running === total ? 'ok' : 'warning', host: target, title: result },
    ...differences.map(
      ({ name, expected, happened }): Finding => ({
        id: 'drill-otherwise',
        severity: happened === null ? 'warning' : 'info',
        host: target,
        subject: name,
        title: `${name} ended up differently than in the dry run: expected ${place(expected)}, actually ${place(happened)}.`,
      }),
    ),
    ...(differences.length === 0
      ? [good('drill-as-expected', 'Every VM ended up as in the dry run.', target)]
      : []),
  ];
}

const returnedFirst = (target: string): Finding => ({
  id: 'drill-returned-first',
  severity: 'warning',
  host: target,
  title: `${target} was back before the others could take over, and started its VMs itself.`,
  cause: 'It booted before the others could be sure that it had been reset.',
  remedy: `This has proved the fencing, but no failover. Repeat the drill, and keep ${target} from booting until its VMs run elsewhere.`,
});

const place = (host: string | null): string => (host === null ? 'down' : `on ${host}`);

const good = (id: FindingId, title: string, host: string): Finding => ({ id, severity: 'ok', host, title });

function refused(target: string, { title, cause, remedy }: Finding): MinimeError {
  return new MinimeError({
    kind: 'conflict',
    host: target,
    message: `The drill was not started: ${title}`,
    cause,
    remedy: remedy ?? 'Nothing was changed. Fix this first.',
  });
}

function notFenced(target: string, problem: Finding | undefined): MinimeError {
  return new MinimeError({
    kind: 'tool-failed',
    host: target,
    message: problem?.title ?? `${target} was not fenced.`,
    ...(problem?.cause === undefined ? {} : { cause: problem.cause }),
    remedy: problem?.remedy ?? 'Look at the fencing; until it works no failover will start.',
  });
}
