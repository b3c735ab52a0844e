import type { StartAttempt } from '../../../../contract/cluster/failover.ts';
import { tryLater } from '../model/again.ts';
import { exclusionText } from '../model/attempts.ts';
import { setPhase } from '../model/phase.ts';
import { changed, explain, type RoundState, report } from '../model/roundState.ts';
import { homeOf, type RoundVm } from '../model/roundVm.ts';
import { mayRunOn } from '../model/why.ts';
import { forgetGoneDisks, releaseVmsWithoutDisk } from '../plan/goneDisks.ts';
import { awaitLock, isLockError } from './locks.ts';
import { type StartResult, startOn } from './starter.ts';

/**
 * How long a `vm.start` call is valid: the other host ignores a call that arrives later. If no answer came,
 * the start may still be about to begin there, so the VM must stay unseen for this long before it counts as
 * free.
 */
const patientMs = 5000;

/**
 * Starts a planned VM on its planned host. The start is journaled first, so that the next owner looks for the
 * VM there if this one dies. `mayStart` is asked after that, and can still cancel the start. Resolves when
 * the result is known, or when it is clear that it cannot be known.
 */
export async function launch(state: RoundState, vm: RoundVm, mayStart: () => boolean): Promise<void> {
  const { world, notes, policy } = state;
  const { host, definition, homes } = vm;
  const [home] = homes;
  if (host === undefined || definition === undefined) {
    throw new Error(`${vm.name} was planned without a host or a definition`);
  }
  // A previous owner may have asked this host already. Asking again continues that attempt, and is no new
  // one.
  const openAttempt = vm.attempts.find((one) => one.host === host && one.outcome === undefined);
  const attempt: StartAttempt = openAttempt ?? { host, startedAt: Math.floor(world.clock.now()) };
  setPhase(world.log, vm, 'starting', `on ${host}`);
  // The write returns false if all quorum disks with this VM have moved to other hosts.
  const isOurs = await notes.write(homes, { what: 'starting', uuid: vm.uuid, name: vm.name, host });
  if (!isOurs || !mayStart()) {
    // The disks that are gone must be forgotten while the VM is still `starting`. If it were `planned` during
    // this `await`, the round would launch it again without end.
    if (!isOurs) await forgetGoneDisks(state);
    // The start may be in the journal, but no host was asked. The next owner will find that the VM runs
    // nowhere.
    setPhase(world.log, vm, 'planned', 'this host may no longer start it');
    // If the disk has moved, the next owner does not know of this start, and may be making its own.
    if (!isOurs) await releaseVmsWithoutDisk(state);
    return;
  }
  if (openAttempt === undefined) vm.attempts.push(attempt);
  changed(state);
  const { startTimeoutS } = policy.failover;
  // The round aborts this if the host dies, so that the start is not awaited any longer.
  const dead = new AbortController();
  state.starts.set(vm.uuid, dead);
  // The other host checks this limit by its own clock, which is `ahead` of ours by so many milliseconds.
  const until = Math.floor(world.clock.now() + (state.ahead.get(host) ?? 0) + patientMs);
  const belongsTo = homeOf(vm);
  const request = {
    host,
    home,
    belongsTo,
    definition,
    timeoutS: startTimeoutS,
    until,
    dead: dead.signal,
    replicated: vm.figures.replicated,
  };
  const result = await startOn(world.peers, world.clock, request);
  state.starts.delete(vm.uuid);
  await settle(state, vm, attempt, result);
  changed(state);
}

/**
 * Applies the result of a start to the VM and its journals. The VM is planned again only if it is confirmed
 * not to run on that host.
 */
async function settle(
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
  const end = (outcome: NonNullable<typeof attempt.outcome>, reason?: string): void => {
    Object.assign(attempt, { outcome, endedAt: now, ...(reason === undefined ? {} : { reason }) });
  };
  switch (result.outcome) {
    case 'running':
      end('running');
      if (result.lostS !== undefined) attempt.lostS = result.lostS;
      setPhase(world.log, vm, 'running', `started on ${host}`);
      vm.runningAt = now;
      vm.upSince = elapsed;
      delete vm.retry;
      delete vm.lock;
      await notes.write(homes, { what: 'started', uuid, host, lostS: result.lostS });
      return;
    case 'failed':
      // A start that met a lock does not count as an attempt, and does not exclude the host.
      if (isLockError(result.reason)) {
        vm.attempts = vm.attempts.filter((one) => one !== attempt);
        await notes.write(homes, { what: 'lost', uuid, host, reason: 'Its disk was still locked.' });
        awaitLock(state, vm, result.reason);
        return;
      }
      end('failed', result.reason);
      exclude(vm, host, 'failed', result.reason);
      await notes.write(homes, { what: 'failed', uuid, host, reason: result.reason });
      setPhase(world.log, vm, 'to-plan', `its start failed on ${host}`);
      return;
    case 'hung':
      end('hung', result.reason);
      await notes.write(homes, { what: 'hung', uuid, host, reason: result.reason, stopped: result.stopped });
      // `stopped` means that the host has confirmed the VM to be off.
      if (result.stopped) {
        exclude(vm, host, 'hung', result.reason);
        setPhase(world.log, vm, 'to-plan', `its start hung on ${host} and was stopped`);
        return;
      }
      explain(
        vm,
        `Its start on ${host} hangs and may still succeed, so it is not tried elsewhere: ${result.reason}`,
      );
      vm.why = mayRunOn(host, `Its start on ${host} hangs and may still succeed.`);
      setPhase(world.log, vm, 'down', `its start hangs on ${host}`);
      vm.mayComeUpOn = host;
      tryLater(vm, elapsed);
      return;
    case 'refused':
      end('failed', result.reason);
      explain(vm, `${host} refused its definition: ${result.reason}`);
      report(state, {
        id: 'definition-refused',
        severity: 'error',
        host,
        subject: vm.name,
        title: `${host} does not trust the definition of ${vm.name}.`,
        cause: result.reason,
        remedy: `Check that the cluster key is the same on ${host}, and who can write to the shared storage.`,
      });
      await notes.write(homes, { what: 'refused', uuid, reason: result.reason });
      setPhase(world.log, vm, 'refused', `${host} refused its definition`);
      return;
    case 'late': {
      const reason = `It was asked too late to start it.`;
      end('failed', reason);
      await notes.write(homes, { what: 'lost', uuid, host, reason });
      setPhase(world.log, vm, 'to-plan', `the request reached ${host} too late`);
      return;
    }
    case 'unknown':
      explain(vm, `${host} did not report the result of its start: ${result.reason}`);
      setPhase(world.log, vm, 'to-check', `${host} did not report the result`);
      vm.check = { since: elapsed, patientMs };
  }
}

/** Keeps the VM away from a host on which its start failed or hung, until the next try. */
function exclude(vm: RoundVm, host: string, outcome: string, reason: string): void {
  // The host that an admin chose failed to start the VM, so now any host may.
  if (vm.chosen === host) delete vm.chosen;
  vm.excluded.push({ host, reason: exclusionText(outcome, reason) });
  explain(vm, `${host}: ${exclusionText(outcome, reason)}`);
}
