import type { Fencing } from '../../../contract/cluster/clusterState.ts';
import { mustSpareTheOthers } from '../../../contract/cluster/lastVote.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { HostCallResult } from '../../../contract/host-api/hostProtocol.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import type { NewEvent } from '../../cluster/history/outages.ts';
import { noteFenceTest } from '../../cluster/policy/notes.ts';
import type { Host } from '../../host.ts';
import type { EngineState } from '../../ports/clusterEngine.ts';
import { findingOf } from '../../util/findingOf.ts';
import { memberCalled } from './target.ts';

export interface FenceTestOptions {
  signal: AbortSignal;
  onProgress: (message: string) => void;
  /** The admin who requested it. */
  by?: string | undefined;
}

/** Fences a host. Rejects with `invalid-input` or `conflict` before anything changes. */
export async function fenceTest(
  host: Host,
  target: string,
  { signal, onProgress, by }: FenceTestOptions,
): Promise<HostCallResult<'fence.test'>> {
  const state = await host.engine.state();
  requireFenceable(target, state);
  if (memberCalled(target, state.members).online) mustSpareTheOthers(target, state);
  await refuseWithoutSbd(host, target, state);
  const started = performance.now();
  const seconds = (): number => Math.round((performance.now() - started) / 100) / 10;
  const [agent] = state.fencing.agents;
  host.log.warn({ target }, "fencing a host at an admin's request");
  try {
    await host.engine.fence(target, { signal, onProgress });
    await note(host, target, state.fencing.method);
    await noteEvent(host, fenceTestEvent(target, by, `It took ${seconds()} s.`));
    return { ok: true, seconds: seconds(), agent };
  } catch (error) {
    if (signal.aborted) throw cancelled(target);
    if (!(error instanceof MinimeError)) throw error;
    host.log.error({ target, error: toErrorInfo(error) }, "cannot fence a host at an admin's request");
    await noteEvent(host, {
      ...fenceTestEvent(target, by, error.info.cause ?? error.info.message),
      severity: 'error',
      text: `An admin tried to fence ${target}, but fencing failed.`,
    });
    const problem = findingOf(error, { id: 'fence-test-failed', severity: 'error', host: target });
    return { ok: false, seconds: seconds(), problem, agent };
  }
}

/**
 * Notes in the cluster that fencing worked, so that the UI can always show it. If that fails, the test still
 * counts as passed.
 */
async function note(host: Host, target: string, method: Fencing['method']): Promise<void> {
  try {
    await noteFenceTest(host, target, method);
  } catch (error) {
    if (!(error instanceof MinimeError)) throw error;
    host.log.warn({ error }, 'cannot record the fence test in the cluster');
  }
}

const fenceTestEvent = (target: string, by: string | undefined, detail: string): NewEvent => ({
  kind: 'fence-test',
  severity: 'info',
  host: target,
  text: `An admin fenced ${target}.`,
  details: [detail],
  by,
});

/** Throws `invalid-input` or `conflict` unless this host can fence `target`. */
export function requireFenceable(target: string, { members, localNode, engine, quorate }: EngineState): void {
  if (engine !== 'running') {
    throw new MinimeError({
      kind: 'conflict',
      message: 'The cluster engine is not running on this host, so it cannot fence other hosts.',
      remedy: 'Start it, or ask another host of the cluster.',
    });
  }
  memberCalled(target, members);
  if (target === localNode) {
    const alone = members.filter(({ online }) => online).length < 2;
    throw new MinimeError({
      kind: 'conflict',
      message: `${target} cannot test its own fencing.`,
      cause: alone
        ? 'It is the only host in the cluster now: no other host is left to fence it.'
        : 'It would be reset before it could report the result.',
      remedy: alone ? 'Bring another host into the cluster first.' : 'Ask another host of the cluster.',
    });
  }
  if (quorate) return;
  throw new MinimeError({
    kind: 'conflict',
    message: 'This part of the cluster has no quorum and must not fence.',
    remedy: 'Bring back hosts or the links to them.',
  });
}

/** SBD stops with Corosync. The poison pill is then delivered, and nobody takes it. */
async function refuseWithoutSbd(
  host: Host,
  target: string,
  { fencing, members }: EngineState,
): Promise<void> {
  if (!fencing.method.startsWith('sbd')) return;
  const heard = (await host.heartbeats.heard()).filter((one) => one.host === target);
  const isUnarmed = heard.some(({ state, last }) => state === 'beating' && last?.canBeFenced === false);
  const isOnline = members.some(({ name, online }) => name === target && online);
  if (!isUnarmed && (isOnline || (await host.engine.lossOf(target)).state !== 'left')) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${target} cannot be fenced: SBD does not run there.`,
    cause:
      'SBD stops with the cluster engine. The fencing would be reported as done, and the VMs there would run on.',
    remedy: `Start its engine: systemctl start pacemaker. Or switch ${target} off, and confirm that with vmcl confirm-off ${target}.`,
  });
}

const cancelled = (target: string): MinimeError =>
  new MinimeError({
    kind: 'cancelled',
    message: `Waiting for the fencing of ${target} was cancelled.`,
    cause: 'Fencing that has begun cannot be stopped: the host may still reboot.',
    remedy: `Look at the fencing history before doing anything with ${target}.`,
  });
