import type { PauseReport, PauseStep, PauseWish } from '../../../contract/cluster/pause.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { minuteMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';

/* This file has the calls that a pause makes to several hosts at once, which include the calling host. */

const reportMs = 10_000;
/** A step stops or starts the engine, and may first wait for another that does. */
const stepMs = 11 * minuteMs;

export interface Progress {
  signal?: AbortSignal | undefined;
  onProgress?: ((message: string) => void) | undefined;
}

/** The reports of the hosts that answer, and the errors of the others. Both are by host. */
export interface Reports {
  reports: Map<string, PauseReport>;
  silent: Map<string, ErrorInfo>;
}

export async function askForReports(
  host: Host,
  names: readonly string[],
  timeoutMs = reportMs,
): Promise<Reports> {
  const found: Reports = { reports: new Map(), silent: new Map() };
  const answers = await Promise.allSettled(
    names.map((name) => host.peers.call(name, 'pause.report', {}, { timeoutMs })),
  );
  for (const [index, answer] of answers.entries()) {
    const name = names[index] ?? '';
    if (answer.status === 'fulfilled') found.reports.set(name, answer.value);
    else found.silent.set(name, toErrorInfo(answer.reason, { host: name }));
  }
  return found;
}

/** Has all these hosts begin a pause, or take a step. Waits for all, and then rejects if one has failed. */
export async function onAll(
  host: Host,
  names: readonly string[],
  what: PauseStep | PauseWish,
): Promise<void> {
  const options = { timeoutMs: stepMs };
  const results = await Promise.allSettled(
    names.map((name) =>
      typeof what === 'string'
        ? host.peers.call(name, 'pause.step', { step: what }, options)
        : host.peers.call(name, 'pause.begin', what, options),
    ),
  );
  for (const [index, result] of results.entries())
    if (result.status === 'rejected')
      throw new MinimeError(toErrorInfo(result.reason, { host: names[index] ?? '' }));
}

/** Stops Pacemaker on these hosts, which must all have begun the pause. */
export async function disarm(host: Host, names: readonly string[], progress: Progress = {}): Promise<void> {
  progress.onProgress?.('Stopping Pacemaker on all hosts.');
  await onAll(host, names, 'disarm');
}

/** Stops the rest of the engine. That takes their votes away, so all members must have been disarmed. */
export async function stopMembership(
  host: Host,
  names: readonly string[],
  progress: Progress = {},
): Promise<void> {
  progress.onProgress?.('Stopping Corosync and SBD on all hosts.');
  await onAll(host, names, 'stop');
}
