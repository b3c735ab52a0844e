import type { Finding } from '../../../../contract/finding.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { hasCrashed, nextRestartAt, type PastEnds, recentCrashes } from '../../shared/crashes.ts';
import { bringsHostsDown, deathsOf, diedOf, type PastStarts } from '../model/deaths.ts';
import { setPhase } from '../model/phase.ts';
import { vmBringsHostsDown, vmCrashesRepeatedly } from '../model/problems.ts';
import { clear, explain, type RoundState, report } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/*
 * This file keeps VMs from being restarted without end. Each plan calls `holdBack` just before it places the
 * VMs. A VM is held back if hosts die when they start it, or if the VM itself crashes again and again. Both
 * checks also count what the records of earlier rounds say, which is in `state.past`.
 */

/**
 * Checks those of `vms` that need a host. A VM that is held back is reported, and stays down until an admin
 * asks for a new try. A VM that may still be restarted after a crash waits until its next start is due.
 */
export async function holdBack(state: RoundState, vms: readonly RoundVm[]): Promise<void> {
  const due = vms.filter(({ phase }) => phase === 'to-plan');
  const losses = await lossesOf(state, due);
  for (const vm of due) {
    delete vm.heldBack;
    for (const solved of [vmBringsHostsDown(vm, []), vmCrashesRepeatedly(vm, 0)]) clear(state, solved);
    const finding = (await checkHostDeaths(state, vm, losses)) ?? checkCrashes(state, vm);
    if (finding === undefined) continue;
    report(state, finding);
    explain(vm, finding.title);
    vm.why = { cause: finding.title, remedy: finding.remedy };
    setPhase(state.world.log, vm, 'down', finding.title);
    // Without `retry`, the VM is tried again only when an admin asks for it.
    vm.heldBack = true;
    delete vm.retry;
    await state.notes.write(vm.homes, { what: 'down', uuid: vm.uuid, reason: finding.title });
  }
}

/**
 * Returns how hosts were lost, by host. The result has the failed hosts of the round, and each host that was
 * once asked to start one of these VMs and is not a member now.
 */
async function lossesOf(state: RoundState, due: readonly RoundVm[]): Promise<Map<string, HostLoss>> {
  const { world, members, past } = state;
  const losses = new Map(state.losses);
  const starts = due.flatMap(({ uuid, attempts }) => [...attempts, ...(past.get(uuid)?.attempts ?? [])]);
  for (const { host } of starts) {
    if (!losses.has(host) && !members.includes(host)) losses.set(host, await world.engine.lossOf(host));
  }
  return losses;
}

/**
 * Updates the list of hosts that died just after they began to start the VM, and journals the new entries.
 * Returns a finding if there are so many that the VM must stay down.
 */
async function checkHostDeaths(
  { world, notes, past }: RoundState,
  vm: RoundVm,
  losses: ReadonlyMap<string, HostLoss>,
): Promise<Finding | undefined> {
  const knownDeaths = new Set(vm.deaths?.map(({ host, at }) => `${host} ${at}`));
  vm.deaths = deathsOf(vm, past.get(vm.uuid), losses, world.clock.now());
  const newDeaths = vm.deaths.filter(({ host, at }) => !knownDeaths.has(`${host} ${at}`));
  for (const event of diedOf(vm.uuid, newDeaths)) await notes.write(vm.homes, event);
  if (!bringsHostsDown(vm)) return undefined;
  return vmBringsHostsDown(
    vm,
    vm.deaths.map(({ host }) => host),
  );
}

/**
 * Updates the VM's recent crashes, and returns a finding if they are more than the policy allows per hour. If
 * the VM only has to pause before its next start, this function postpones the start, and returns undefined.
 */
function checkCrashes({ world, past, policy }: RoundState, vm: RoundVm): Finding | undefined {
  const now = world.clock.now();
  const history = crashHistoryOf(vm, past.get(vm.uuid));
  vm.ends = recentCrashes(history, vm.crashedAt, now);
  if (hasCrashed(vm.ends, history.attempts))
    explain(vm, 'It had stopped unexpectedly: QEMU crashed or was killed.');
  delete vm.crashedAt;
  // `at` is undefined if the VM has used up its restarts for this hour.
  const at = nextRestartAt(vm.ends, policy.failover.restartsPerHour);
  if (at === undefined) return vmCrashesRepeatedly(vm, vm.ends.length);
  if (at > now) postponeStart(world, vm, { crashes: vm.ends.length, until: at, now });
  return undefined;
}

/**
 * Joins what this round and earlier records know about the VM's crashes. `ends` are the times of the crashes.
 * `forgivenAt` is when an admin last asked for a new try; earlier crashes do not count.
 */
const crashHistoryOf = (vm: RoundVm, past: PastStarts | undefined): PastEnds => ({
  ends: [...(past?.ends ?? []), ...(vm.ends ?? [])],
  attempts: [...(past?.attempts ?? []), ...vm.attempts],
  forgivenAt: Math.max(vm.forgivenAt ?? 0, past?.forgivenAt ?? 0),
});

/** Leaves a VM that has crashed down until its next start is due. `until` and `now` are Unix milliseconds. */
function postponeStart(
  { log, clock }: RoundState['world'],
  vm: RoundVm,
  { crashes, until, now }: { crashes: number; until: number; now: number },
): void {
  explain(vm, `That happened ${crashes} times within an hour, so there is a pause before the next start.`);
  vm.why = {
    cause: `It has crashed ${crashes} times within an hour, so its next start waits.`,
    until: Math.floor(until),
  };
  setPhase(log, vm, 'down', 'it crashed, and its next start is not due yet');
  const elapsed = clock.elapsed();
  vm.retry = { since: vm.retry?.since ?? elapsed, at: elapsed + until - now };
}
