import { longestPauseMinutes, type Pause } from '../../../contract/cluster/pause.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { listed } from '../../../contract/listed.ts';
import { minuteMs } from '../../../util/units.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import type { Host } from '../../host.ts';
import { askForReports, disarm, onAll, type Progress, stopMembership } from './allHosts.ts';
import { hostsToPause } from './hostsToPause.ts';
import { type Obstacle, obstacleToResuming } from './obstacle.ts';

/** Corosync forms its membership within seconds, and the witness answers as quickly. */
const membershipMs = 30_000;
/** A membership that holds for this many looks is no flicker of a loose cable. */
const steadyLooks = 3;
/** Pacemaker elects its coordinator within 20 s, and may have to wait for SBD first. */
const armingMs = 3 * minuteMs;
/** The survivor of two hosts gets its quorum at the next look of its agent. */
const quorumMs = 12_000;
const lookEveryMs = 1000;

interface ResumeRequest {
  /** Hosts that will not answer, and `theWitness` if that will not vote. */
  without?: readonly string[] | undefined;
  by?: string | undefined;
  /** Set if no change of the cluster has left the hosts with different configurations. */
  isForChange?: boolean | undefined;
  /** Hosts that stay paused. */
  staying?: readonly string[];
}

/**
 * Ends the pause on all hosts. Corosync starts first, which is harmless, and Pacemaker only once all hosts see
 * each other. Otherwise this rejects, and the cluster stays paused. False if no host was paused.
 */
export async function resume(
  host: Host,
  { without = [], by, isForChange, staying = [] }: ResumeRequest,
  progress: Progress = {},
): Promise<boolean> {
  const all = await hostsToPause(host, without);
  const { reports, silent } = await askForReports(
    host,
    all.filter((name) => !staying.includes(name)),
  );
  const pauses = [...reports.values()].flatMap(({ pause }) => pause ?? []);
  const [first] = pauses;
  if (first === undefined) return false;
  const change = (await host.config())?.unfinishedChange;
  if (isForChange !== true && change !== undefined && pauses.some(({ reason }) => reason === 'change'))
    mustBeLastHost(change, reports.size, [...silent.keys()], without);
  const isInChange = isForChange === true && change !== undefined;
  for (const [name, { message }] of silent)
    if (!without.includes(name) && !pauses.every((pause) => pause.without.includes(name)))
      throw notSafe({
        cause: message,
        remedy: isInChange
          ? finishAgain
          : `Bring ${name} back, and resume again. If it is off, resume without it: "vmcl ha resume --without ${name}". ${fateOf(name, 2 * reports.size > all.length)}`,
      });
  const names = [...reports.keys()];
  const paused = names.filter((name) => reports.get(name)?.pause !== undefined);
  try {
    progress.onProgress?.('Starting Corosync on all hosts.');
    await onAll(host, paused, 'rejoin');
    progress.onProgress?.('Checking that all hosts see each other.');
    await untilSafe(host, names, without, progress.signal);
  } catch (error) {
    // Hosts whose Pacemaker runs need the votes of the others.
    if ([...reports.values()].every(({ pause }) => pause?.phase === 'paused' || pause?.phase === 'disarmed'))
      await pauseAgain(host, paused, first);
    throw isInChange && error instanceof MinimeError
      ? new MinimeError({ ...error.info, remedy: finishAgain })
      : error;
  }
  progress.onProgress?.('Starting Pacemaker on all hosts.');
  await onAll(host, paused, 'arm');
  await untilArmed(host, paused);
  await onAll(host, paused, 'end');
  const warning =
    silent.size === 0 || (await getsQuorum(host, names)) ? undefined : noQuorum([...silent.keys()]);
  if (warning !== undefined) progress.onProgress?.(warning);
  await noteEvent(host, {
    kind: 'pause',
    severity: warning === undefined ? 'info' : 'warning',
    by,
    text: warning ?? 'High availability was resumed.',
  });
  return true;
}

/** Replaces the usual remedies, which are refused in the middle of a change. */
const finishAgain =
  'Repair that, and choose “Finish the change”. If a host or the witness is gone for good, choose “Change the choices” there. If only one host is left, "vmcl ha resume" on it says how to go on.';

/**
 * In the middle of a change the hosts may have different configurations, so only one that is alone may resume.
 * It has no quorum until an admin confirms that the others are off, and those stay paused if they return.
 */
function mustBeLastHost(
  change: string,
  answering: number,
  silent: string[],
  without: readonly string[],
): void {
  const isAlone = answering === 1;
  if (isAlone && silent.every((name) => without.includes(name))) return;
  const finish = 'Choose “Finish the change” on the Overview. That resumes high availability too.';
  const orElse = isAlone
    ? `If no other host can come back soon, go on alone: "vmcl ha resume --without ${silent.join(' ')}".`
    : `If ${listed(silent)} cannot come back, choose “Change the choices” there, and let it leave.`;
  throw notSafe({
    cause: `The change “${change}” has not ended, so the hosts may have different configurations.`,
    remedy: silent.length === 0 ? finish : `${finish} ${orElse}`,
  });
}

/** Hosts without a majority have no quorum, and fence nobody. Nor does a witness help hosts that have just started. */
const fateOf = (name: string, isMajorityUp: boolean): string =>
  isMajorityUp
    ? 'It is then fenced. Confirm that it is off if the Overview asks.'
    : `No VM starts until you then confirm that it is off: "vmcl confirm-off ${name}".`;

/** Confirmations end with Corosync. They are not renewed, since those hosts may have been switched on meanwhile. */
const noQuorum = (absent: readonly string[]): string =>
  `High availability was resumed, but the cluster has no quorum without ${listed(absent)}, so no VM starts. Confirm each host that is off with "vmcl confirm-off", even if you did before the pause.`;

async function getsQuorum(host: Host, names: readonly string[]): Promise<boolean> {
  const end = host.clock.elapsed() + quorumMs;
  for (; ; await host.clock.sleep(lookEveryMs)) {
    const { reports } = await askForReports(host, names);
    if ([...reports.values()].some(({ quorate }) => quorate)) return true;
    if (host.clock.elapsed() > end) return false;
  }
}

/** Rejects unless these hosts, which have started Corosync, soon see each other steadily. */
export async function untilSafe(
  host: Host,
  names: readonly string[],
  without: readonly string[],
  signal?: AbortSignal,
): Promise<void> {
  const end = host.clock.elapsed() + membershipMs;
  for (let safeLooks = 0; safeLooks < steadyLooks; await host.clock.sleep(lookEveryMs, signal)) {
    const { reports, silent } = await askForReports(host, names);
    const [error] = silent.values();
    const obstacle =
      error === undefined
        ? obstacleToResuming(reports, without)
        : { cause: error.message, remedy: 'Bring that host back, and resume again.' };
    if (obstacle !== undefined && host.clock.elapsed() > end) throw notSafe(obstacle);
    safeLooks = obstacle === undefined ? safeLooks + 1 : 0;
  }
}

export async function untilArmed(host: Host, names: readonly string[]): Promise<void> {
  const end = host.clock.elapsed() + armingMs;
  for (; ; await host.clock.sleep(lookEveryMs)) {
    const { reports } = await askForReports(host, names);
    const late = names.filter((name) => reports.get(name)?.isArmed !== true);
    if (late.length === 0) return;
    if (host.clock.elapsed() > end)
      throw new MinimeError({
        kind: 'timeout',
        message: `High availability is only partly resumed: Pacemaker has not joined on ${listed(late)}.`,
        cause: 'Hosts may be reset again, but nothing fails over yet.',
        remedy: 'See journalctl -u pacemaker -u sbd there. Then resume or pause again.',
      });
  }
}

/** Returns to the pause as it was. Never rejects: the hosts show it as a problem if they are not paused. */
async function pauseAgain(
  host: Host,
  names: readonly string[],
  { reason, by, without, until }: Pause,
): Promise<void> {
  const leftMinutes = Math.ceil((until - host.clock.now()) / minuteMs);
  const minutes = Math.max(1, Math.min(leftMinutes, longestPauseMinutes));
  try {
    const { reports } = await askForReports(host, names);
    await onAll(host, [...reports.keys()], { reason, by, without, minutes, keepsEnd: true });
    await disarm(host, [...reports.keys()]);
    await stopMembership(host, [...reports.keys()]);
  } catch (error) {
    host.log.error({ error }, 'cannot return to the pause');
  }
}

const notSafe = (obstacle: Obstacle): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: 'High availability stays paused, because the cluster would not be safe.',
    ...obstacle,
  });
