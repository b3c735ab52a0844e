import type { StartAttempt } from '../../../../contract/cluster/failover.ts';
import type { Finding } from '../../../../contract/finding.ts';
import { tryLater } from '../model/again.ts';
import { exclusionText } from '../model/attempts.ts';
import { setPhase } from '../model/phase.ts';
import { changed, explain, type RoundState, report } from '../model/roundState.ts';
import { homeOf, type RoundVm } from '../model/roundVm.ts';
import { mayRunOn } from '../model/why.ts';
import { forgetGoneDisks, releaseVmsWithoutDisk } from '../plan/goneDisks.ts';
import { awaitLock, isLockError } from './locks.ts';
import { type StartRequest, type StartResult, startOn } from './starter.ts';

/*
 * This file carries out one start for a round. `launch` journals the start and asks the planned host, and
 * `applyResult` then moves the VM to its next phase. A VM must never run twice, so it is planned again only
 * when it is confirmed not to run on the host that was asked.
 */

/**
 * How long a `vm.start` call is valid: the other host ignores a call that arrives later. If no answer came,
 * the start may still be about to begin there, so the VM must stay unseen for this long before it counts as
 * running nowhere.
 */
const requestValidMs = 5000;

/**
 * Starts a planned VM on its planned host. The start is journaled first, so that the next owner looks for the
 * VM there if this owner dies. `mayStart` is asked after that, and can still cancel the start. Resolves when
 * the result is known, or when it is clear that it cannot be known.
 */
export async function launch(state: RoundState, vm: RoundVm, mayStart: () => boolean): Promise<void> {
  const { world, notes, policy } = state;
  const { host, definition, homes } = vm;
  const [home] = homes;
  if (host === undefined || definition === undefined) {
    throw new Error(`${vm.name} was planned without a host or a definition`);
  }
  // If a previous owner has asked this host already, asking again continues that owner's attempt.
  const openAttempt = vm.attempts.find((each) => each.host === host && each.outcome === undefined);
  const attempt: StartAttempt = openAttempt ?? { host, startedAt: Math.floor(world.clock.now()) };

  setPhase(world.log, vm, 'starting', `on ${host}`);
  // The VM is no longer ours if all quorum disks with it have moved to other hosts. `write` reports that.
  const isOurs = await notes.write(homes, { what: 'starting', uuid: vm.uuid, name: vm.name, host });
  if (!isOurs || !mayStart()) {
    if (isOurs) cancelStart(state, vm);
    else await leaveToNextOwner(state, vm);
    return;
  }
  if (openAttempt === undefined) vm.attempts.push(attempt);
  changed(state);

  // The round aborts this controller if the host dies, so that the start is not awaited any longer.
  const hostDeath = new AbortController();
  state.starts.set(vm.uuid, hostDeath);
  const request: StartRequest = {
    host,
    home,
    belongsTo: homeOf(vm),
    definition,
    timeoutS: policy.failover.startTimeoutS,
    until: requestDeadline(state, host),
    dead: hostDeath.signal,
    replicated: vm.figures.replicated,
  };
  const result = await startOn(world.peers, world.clock, request);
  state.starts.delete(vm.uuid);

  await applyResult(state, vm, attempt, result);
  changed(state);
}

/**
 * Takes back a start before any host was asked. The start may stay in the journal: the next owner will find
 * that the VM runs nowhere.
 */
function cancelStart({ world }: RoundState, vm: RoundVm): void {
  setPhase(world.log, vm, 'planned', 'this host may no longer start it');
}

/**
 * Cancels the start of a VM whose quorum disks have moved away, and gives the VM up. The next owner does not
 * know of this start, and may be starting the VM itself.
 */
async function leaveToNextOwner(state: RoundState, vm: RoundVm): Promise<void> {
  // The disks that are gone must be forgotten while the VM is still `starting`. If the VM were `planned`
  // during this `await`, the round would launch it again without end.
  await forgetGoneDisks(state);
  cancelStart(state, vm);
  await releaseVmsWithoutDisk(state);
}

/** Returns until when a request that is sent now is valid, in Unix milliseconds by the clock of `host`. */
function requestDeadline({ world, ahead }: RoundState, host: string): number {
  const hostClockAheadMs = ahead.get(host) ?? 0;
  return Math.floor(world.clock.now() + hostClockAheadMs + requestValidMs);
}

/** Applies the result of a start to the attempt, to the VM and to its journals. */
async function applyResult(
  state: RoundState,
  vm: RoundVm,
  attempt: StartAttempt,
  result: StartResult,
): Promise<void> {
  const { world, notes } = state;
  const { uuid, homes } = vm;
  const { host } = attempt;
  const now = Math.floor(world.clock.now());
  const elapsed = world.clock.elapsed();
  const endAttempt = (outcome: NonNullable<StartAttempt['outcome']>, reason?: string): void => {
    attempt.outcome = outcome;
    attempt.endedAt = now;
    if (reason !== undefined) attempt.reason = reason;
  };
  switch (result.outcome) {
    case 'running':
      endAttempt('running');
      // `lostS` is set if the VM runs from a replica, and says how many seconds of writes it may have lost.
      if (result.lostS !== undefined) attempt.lostS = result.lostS;
      setPhase(world.log, vm, 'running', `started on ${host}`);
      vm.runningAt = now;
      vm.upSince = elapsed;
      delete vm.retry;
      delete vm.lock;
      await notes.write(homes, { what: 'started', uuid, host, lostS: result.lostS });
      return;
    case 'failed':
      // A start that met a lock does not count as an attempt, and does not exclude the host. The journal
      // event `lost` says that the VM does not run there, without blaming the host.
      if (isLockError(result.reason)) {
        vm.attempts = vm.attempts.filter((each) => each !== attempt);
        await notes.write(homes, { what: 'lost', uuid, host, reason: 'Its disk was still locked.' });
        awaitLock(state, vm, result.reason);
        return;
      }
      endAttempt('failed', result.reason);
      exclude(vm, host, 'failed', result.reason);
      await notes.write(homes, { what: 'failed', uuid, host, reason: result.reason });
      setPhase(world.log, vm, 'to-plan', `its start failed on ${host}`);
      return;
    case 'hung':
      endAttempt('hung', result.reason);
      await notes.write(homes, { what: 'hung', uuid, host, reason: result.reason, stopped: result.stopped });
      // `stopped` means that the host has confirmed the VM to be off.
      if (result.stopped) {
        exclude(vm, host, 'hung', result.reason);
        setPhase(world.log, vm, 'to-plan', `its start hung on ${host} and was stopped`);
        return;
      }
      leaveDownWhileStartHangs(state, vm, host, result.reason);
      tryLater(vm, elapsed);
      return;
    case 'refused':
      endAttempt('failed', result.reason);
      explain(vm, `${host} refused its definition: ${result.reason}`);
      report(state, definitionRefused(vm, host, result.reason));
      await notes.write(homes, { what: 'refused', uuid, reason: result.reason });
      setPhase(world.log, vm, 'refused', `${host} refused its definition`);
      return;
    case 'late': {
      const reason = `It was asked too late to start it.`;
      endAttempt('failed', reason);
      await notes.write(homes, { what: 'lost', uuid, host, reason });
      setPhase(world.log, vm, 'to-plan', `the request reached ${host} too late`);
      return;
    }
    case 'unknown':
      // The attempt stays open, and surveys must find out whether the VM runs there.
      explain(vm, `${host} did not report the result of its start: ${result.reason}`);
      setPhase(world.log, vm, 'to-check', `${host} did not report the result`);
      vm.check = { since: elapsed, patientMs: requestValidMs };
  }
}

/** Keeps the VM from being started elsewhere, because its start on `host` may still succeed. */
function leaveDownWhileStartHangs({ world }: RoundState, vm: RoundVm, host: string, reason: string): void {
  explain(vm, `Its start on ${host} hangs and may still succeed, so it is not tried elsewhere: ${reason}`);
  vm.why = mayRunOn(host, `Its start on ${host} hangs and may still succeed.`);
  setPhase(world.log, vm, 'down', `its start hangs on ${host}`);
  vm.mayComeUpOn = host;
}

const definitionRefused = ({ name }: RoundVm, host: string, cause: string): Finding => ({
  id: 'definition-refused',
  severity: 'error',
  host,
  subject: name,
  title: `${host} does not trust the definition of ${name}.`,
  cause,
  remedy: `Check that the cluster key is the same on ${host}, and who can write to the shared storage.`,
});

/** Keeps the VM away from a host on which its start failed or hung, until the next try. */
function exclude(vm: RoundVm, host: string, outcome: string, reason: string): void {
  // If the host that an admin chose has failed to start the VM, any other host may try.
  if (vm.chosen === host) delete vm.chosen;
  vm.excluded.push({ host, reason: exclusionText(outcome, reason) });
  explain(vm, `${host}: ${exclusionText(outcome, reason)}`);
}
