import type { WatchdogTest } from '../../../contract/cluster/clusterState.ts';
import { clusterObstacle, notTestable, watchdogTestTimes } from '../../../contract/cluster/watchdogTest.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { pause } from '../../../util/time.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { FenceTestOptions } from './fenceTest.ts';
import { memberCalled } from './target.ts';

/* The part of the host that measures; `starveWatchdog.ts` has that of the host whose watchdog is tested. */

/** A server may take this long to boot. */
const returnMs = 15 * 60_000;
const answerMs = 30_000;
/** The precision of the measured time. */
const pulseEveryMs = 100;
const retryEveryMs = 2000;

type Plan = DispatchCallResult<'watchdog.check'>;

/** Rejects with `invalid-input` or `conflict` if `target` cannot be tested from here. Changes nothing. */
export async function planWatchdogTest(host: Host, target: string): Promise<Plan> {
  const state = await host.engine.state({ fresh: true });
  if (state.engine === 'running') memberCalled(target, state.members);
  // The target checks the same, but only this host knows whether it has the vote of the witness.
  const obstacle = clusterObstacle(target, state);
  if (obstacle !== undefined) throw new MinimeError(obstacle);
  if (target === (await nodeNameOf(host))) {
    const cause = 'A host cannot measure the time until its own reset.';
    throw new MinimeError(notTestable(target, cause, 'Run this on another host of the cluster.'));
  }
  return await host.peers.call(target, 'watchdog.check', {}, { timeoutMs: answerMs });
}

/**
 * Has `target` stop feeding its watchdog, and resolves with the result once it has booted again. Rejects like
 * `planWatchdogTest` before anything changes, and with `timeout` if the host does not come back.
 */
export async function watchdogTest(
  host: Host,
  target: string,
  options: FenceTestOptions,
): Promise<WatchdogTest> {
  const plan = await planWatchdogTest(host, target);
  options.signal.throwIfAborted();
  const heardS = await measure(host, target, plan, options);
  // A host that boots fast may still get the poison pill for its silence, and be reset once more.
  const deadline = host.clock.elapsed() + returnMs;
  const test = { bootId: plan.bootId, heardS };
  const { signal } = options;
  while (host.clock.elapsed() < deadline) {
    try {
      return await host.peers.call(target, 'watchdog.conclude', test, { timeoutMs: answerMs, signal });
    } catch (error) {
      if (signal.aborted) throw cancelled(target);
      if (!['unreachable', 'timeout'].includes(toErrorInfo(error).kind)) throw error;
    }
    await pause(host.clock, retryEveryMs, { signal });
  }
  throw notBack(target);
}

/** Resolves with the seconds for which `target` has answered without feeding its watchdog. */
async function measure(
  { peers, clock }: Host,
  target: string,
  { bootId, at, timeoutS }: Plan,
  { signal, onProgress, by }: FenceTestOptions,
): Promise<number> {
  const { limitS, patienceS } = watchdogTestTimes(timeoutS);
  const request: { hasEnded: boolean; error?: MinimeError } = { hasEnded: false };
  const over = new AbortController();
  const asked = { bootId, until: at + answerMs, by };
  void peers
    .call(target, 'watchdog.starve', asked, { timeoutMs: returnMs, signal: over.signal })
    .catch((error: unknown) => {
      request.error = new MinimeError(toErrorInfo(error, { host: target }));
    })
    .finally(() => {
      request.hasEnded = true;
    });

  let heardS: number | undefined;
  let reported = '';
  const report = (message: string): void => {
    if (message !== reported) onProgress(message);
    reported = message;
  };
  report(`${target} prepares the test, and takes no VMs.`);
  const deadline = clock.elapsed() + returnMs + patienceS * 1000;
  try {
    while (clock.elapsed() < deadline) {
      const { hasEnded, error } = request;
      const pulse = await peers
        .call(target, 'watchdog.pulse', {}, { timeoutMs: 5000, signal })
        .catch(() => undefined);
      if (signal.aborted) throw cancelled(target);
      if (pulse !== undefined && pulse.bootId !== bootId) return heardS ?? 0;
      heardS = pulse?.unfedS ?? heardS;
      const isOver = hasEnded && pulse?.isGoingDown === false;
      // The reset cuts the request off, too. That is no refusal.
      if (
        error !== undefined &&
        (isOver ? heardS === undefined : error.kind === 'conflict' || error.kind === 'busy')
      )
        throw error;
      if (isOver) return heardS ?? 0;

      if (heardS !== undefined)
        report(progressOf(target, heardS, pulse === undefined, { limitS, patienceS }));
      await pause(clock, pulse === undefined ? retryEveryMs : pulseEveryMs, { signal });
    }
  } finally {
    over.abort();
  }
  throw notBack(target);
}

function progressOf(
  target: string,
  heardS: number,
  isSilent: boolean,
  { limitS, patienceS }: ReturnType<typeof watchdogTestTimes>,
): string {
  if (heardS >= patienceS)
    return `No reset came within ${patienceS} s. SBD now reboots ${target} by software.`;
  if (isSilent) return `${target} fell silent after ${heardS.toFixed(1)} s. Waiting until it has booted.`;
  if (heardS >= limitS)
    return `${target} still runs after ${limitS} s. Waiting up to ${patienceS} s for a reset.`;
  return `${target} has stopped feeding its watchdog.`;
}

const cancelled = (target: string): MinimeError =>
  new MinimeError({
    kind: 'cancelled',
    message: `Waiting for the test of the watchdog of ${target} was cancelled.`,
    cause: 'A test that has begun cannot be stopped: the host may still be reset. It cannot pass unmeasured.',
    remedy: `Repeat the test when ${target} is back in the cluster.`,
  });

const notBack = (target: string): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    host: target,
    message: `${target} has not come back from the test of its watchdog, so the test has no result.`,
    cause: `Minime waited ${returnMs / 60_000} minutes.`,
    remedy:
      'Look at its console, and switch it on or reset it. If the watchdog has switched it off or halted it, choose a reset in the firmware. Then repeat the test.',
  });
