import {
  isOpenRun,
  owesProof,
  turnOf,
  type UpdatedHost,
  type UpdateRun,
} from '../../../contract/cluster/update.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallParams } from '../../../contract/host-api/dispatchProtocol.ts';

/* These functions make every change of a run. They are pure, and return their argument if nothing changes. */

export type Note = DispatchCallParams<'update.note'>;

/** True while the host has installed nothing, so that it can simply return to service. */
export const isUntouched = ({ step }: UpdatedHost): boolean =>
  step === 'waiting' || step === 'checking' || step === 'emptying';

const withEntry = (run: UpdateRun, entry: UpdatedHost): UpdateRun => ({
  ...run,
  hosts: run.hosts.map((each) => (each.host === entry.host ? entry : each)),
});

export const stopped = (run: UpdateRun, failure: ErrorInfo, now: number): UpdateRun =>
  run.state === 'running' ? { ...run, state: 'stopped', failure, endedAt: now } : run;

/**
 * Takes the note of the host that has the turn. Once the run has stopped, that host may still say that it has returned
 * to service, but it gets no further step.
 */
export function noted(run: UpdateRun, { id, attempt, entry, failure }: Note, now: number): UpdateRun {
  const turn = turnOf(run);
  if (id !== run.id || attempt !== run.attempt || turn?.host !== entry.host) return run;
  const hasInstalledNothing = turn.step === 'installing' && entry.step === 'emptying';
  if (run.state !== 'running')
    return entry.step === turn.step || hasInstalledNothing ? withEntry(run, entry) : run;
  const next = withEntry(run, entry);
  if (failure !== undefined) return stopped(next, failure, now);
  const following = turnOf(next);
  if (following === undefined) return { ...next, state: 'done', isCancelled: undefined, endedAt: now };
  return run.isCancelled === true && following.host !== entry.host ? closed(next, now) : next;
}

/**
 * | it has stopped at | it continues at | because |
 * |---|---|---|
 * | `checking`, `emptying` | `checking` | VMs and free memory have changed since |
 * | `installing`, `proving` | `installing` | a mended package may be on offer, and the next host would get what is |
 * | before the proof, and an admin has ended its maintenance | `checking` | it must be emptied again |
 * | any other step | that step | |
 *
 * `members` are the hosts that the cluster has now: an admin may have removed or added some since the run stopped.
 */
export function continued(
  before: UpdateRun,
  { members, inService }: Record<'members' | 'inService', readonly string[]>,
  now: number,
): UpdateRun {
  if (before.state !== 'stopped') return before;
  const kept = before.hosts.filter(({ host }) => members.includes(host));
  const added = members.filter((name) => kept.every(({ host }) => host !== name));
  const run: UpdateRun = {
    ...before,
    hosts: [...kept, ...added.map((host) => ({ host, step: 'waiting' as const }))],
    failure: undefined,
    isCancelled: undefined,
  };
  const turn = turnOf(run);
  if (turn === undefined) return { ...run, state: 'done', endedAt: now };
  const installsAgain = turn.step === 'installing' || turn.step === 'proving';
  const entry: UpdatedHost = {
    ...turn,
    ...(isUntouched(turn) && { step: 'checking' }),
    ...(installsAgain && { step: 'installing', bootId: undefined }),
    ...((installsAgain || turn.step === 'rebooting') && { isRepeated: true }),
    ...(owesProof(turn) &&
      inService.includes(turn.host) && {
        step: 'checking',
        isUnproved: true,
        isOut: undefined,
        bootId: undefined,
      }),
    since: now,
    detail: undefined,
  };
  return { ...withEntry(run, entry), endedAt: undefined, state: 'running', attempt: run.attempt + 1 };
}

const closed = (run: UpdateRun, now: number): UpdateRun => ({
  ...run,
  state: 'closed',
  isCancelled: undefined,
  endedAt: now,
});

export function cancelled(run: UpdateRun, now: number): UpdateRun {
  if (!isOpenRun(run)) return run;
  const turn = turnOf(run);
  if (run.state === 'stopped' || turn === undefined || isUntouched(turn)) return closed(run, now);
  return run.isCancelled === true ? run : { ...run, isCancelled: true };
}
