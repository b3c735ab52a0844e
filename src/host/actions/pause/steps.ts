import type { Pause, PauseStep, PauseWish } from '../../../contract/cluster/pause.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { minuteMs } from '../../../util/units.ts';
import { isLasting, readPause, removePause, writePause } from '../../cluster/run-files/pause.ts';
import { readLeaving } from '../../cluster/run-files/siteStop.ts';
import { type Host, nodeNameOf } from '../../host.ts';

/*
 * What one host does for a pause of high availability. SBD without a disk resets a host that loses quorum
 * under every setting of Pacemaker, and spares it only once Pacemaker has stopped cleanly (`compute_status`
 * in sbd-pacemaker.c). So a pause stops the engine. All hosts must have finished a step before any takes the
 * next, because a host that stops Corosync takes its vote from those whose Pacemaker still runs.
 *
 * | step | what it does | phase afterwards |
 * |---|---|---|
 * | (`beginPause`) | no failover begins here any more | `begun` |
 * | `disarm` | stops Pacemaker | `disarmed` |
 * | `stop` | stops Corosync and SBD | `paused` |
 * | `release` | lets others start the engine, such as a deployment | `resuming` |
 * | `rejoin` | starts Corosync and SBD, which resets nobody without Pacemaker | `resuming` |
 * | `arm` | starts Pacemaker | `resuming` |
 * | `end` | failovers begin again | no pause |
 */

/** A step may wait for another that stops or starts the engine. */
const lockWaitS = 600;

/** The phases in which each step is safe. This keeps a pause and a resumption of two admins apart. */
const safeIn: Record<PauseStep, readonly Pause['phase'][]> = {
  disarm: ['begun', 'disarmed', 'paused'],
  stop: ['disarmed', 'paused'],
  release: ['begun', 'disarmed', 'paused', 'resuming'],
  rejoin: ['begun', 'disarmed', 'paused', 'resuming'],
  arm: ['resuming'],
  end: ['begun', 'resuming'],
};

/** Begins the pause on this host, or renews it. */
export function beginPause(host: Host, { minutes, keepsEnd, ...wish }: PauseWish): Promise<void> {
  const begin = async (): Promise<void> => {
    const before = await readPause(host);
    const now = host.clock.now();
    await writePause(host, {
      ...wish,
      // A change of the members that was cut off may have left the engine unfit to start at the next boot.
      reason: before?.reason === 'change' ? 'change' : wish.reason,
      phase: before === undefined || before.phase === 'resuming' ? 'begun' : before.phase,
      since: before?.since ?? now,
      until: keepsEnd === true && before !== undefined ? before.until : now + minutes * minuteMs,
    });
  };
  return host.exclusively('pause', begin, lockWaitS);
}

/** Takes a step on this host. Each can be repeated, and those of a resumption do nothing without a pause. */
export function takeStep(host: Host, step: PauseStep): Promise<void> {
  const take = async (): Promise<void> => {
    const pause = await readPause(host);
    const isPausing = step === 'disarm' || step === 'stop';
    if (pause === undefined && !isPausing) return await host.engine.release();
    if (pause === undefined || !safeIn[step].includes(pause.phase)) throw await crossed(host);
    if (!isPausing && (await readLeaving(host)) !== undefined) throw await shuttingDown(host);
    await (isPausing ? stopEngine(host, step, pause) : startEngine(host, step, pause));
  };
  return host.exclusively('pause', take, lockWaitS);
}

async function stopEngine(host: Host, step: 'disarm' | 'stop', pause: Pause): Promise<void> {
  await host.engine.hold(step === 'stop' ? 'all' : 'pacemaker', { isLasting: isLasting(pause) });
  if (step === 'stop' || pause.phase === 'begun')
    await writePause(host, { ...pause, phase: step === 'stop' ? 'paused' : 'disarmed' });
}

async function startEngine(host: Host, step: PauseStep, pause: Pause): Promise<void> {
  if (step === 'end') {
    await host.engine.release();
    return await removePause(host);
  }
  // The phase comes first, so that the host never claims to be paused while its engine may run.
  await writePause(host, { ...pause, phase: 'resuming' });
  await host.engine.release();
  if (step !== 'release') await host.engine.startParts(step === 'arm' ? 'all' : 'membership');
}

const crossed = async (host: Host): Promise<MinimeError> =>
  new MinimeError({
    kind: 'conflict',
    message: `Another admin has paused or resumed high availability on ${await nodeNameOf(host)} meanwhile.`,
    remedy: 'Agree on what is wanted, and do that again.',
  });

const shuttingDown = async (host: Host): Promise<MinimeError> =>
  new MinimeError({
    kind: 'conflict',
    message: `${await nodeNameOf(host)} is shutting down, so its cluster engine stays stopped.`,
    remedy: 'Wait until it has booted again.',
  });
