import type { Finding } from '../../../../contract/finding.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { hasCrashed, nextRestartAt, recentCrashes } from '../../shared/crashes.ts';
import { bringsHostsDown, deathsOf, diedOf } from '../model/deaths.ts';
import { setPhase } from '../model/phase.ts';
import { vmBringsHostsDown, vmCrashesRepeatedly } from '../model/problems.ts';
import { explain, type RoundState, report } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/**
 * Keeps VMs down that bring down their hosts or crash again and again, and reports them. A VM that crashed
 * waits until its next start is due.
 */
export async function holdBack(state: RoundState, vms: readonly RoundVm[]): Promise<void> {
  const due = vms.filter(({ phase }) => phase === 'to-plan');
  const losses = await lossesOf(state, due);
  for (const vm of due) {
    delete vm.heldBack;
    const finding = (await killsHosts(state, vm, losses)) ?? crashesRepeatedly(state, vm);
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
 * Returns the losses by host: those of the failed hosts, and those of hosts on which these VMs were started
 * and that are not members now.
 */
async function lossesOf(state: RoundState, due: readonly RoundVm[]): Promise<Map<string, HostLoss>> {
  const { world, members, past } = state;
  const losses = new Map(state.losses);
  const started = due.flatMap(({ uuid, attempts }) => [...attempts, ...(past.get(uuid)?.attempts ?? [])]);
  for (const { host } of started) {
    if (!losses.has(host) && !members.includes(host)) losses.set(host, await world.engine.lossOf(host));
  }
  return losses;
}

/**
 * Updates the list of hosts that died just after they began to start the VM, and journals the new entries.
 * Returns a finding if there are so many that the VM must stay down.
 */
async function killsHosts(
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
 * the VM only has to pause before its next start, this function sets it `down` until then, and returns
 * undefined.
 */
function crashesRepeatedly({ world, past, policy }: RoundState, vm: RoundVm): Finding | undefined {
  const now = world.clock.now();
  // `past` has what earlier records say. `ends` are the times of crashes, and those before `forgivenAt`, when
  // an admin last asked for a new try, do not count.
  const before = past.get(vm.uuid);
  const known = {
    ends: [...(before?.ends ?? []), ...(vm.ends ?? [])],
    attempts: [...(before?.attempts ?? []), ...vm.attempts],
    forgivenAt: Math.max(vm.forgivenAt ?? 0, before?.forgivenAt ?? 0),
  };
  vm.ends = recentCrashes(known, vm.crashedAt, now);
  if (hasCrashed(vm.ends, known.attempts))
    explain(vm, 'It had stopped unexpectedly: QEMU crashed or was killed.');
  delete vm.crashedAt;
  // There is no time for the next start if the VM has used up its restarts for this hour.
  const at = nextRestartAt(vm.ends, policy.failover.restartsPerHour);
  if (at === undefined) return vmCrashesRepeatedly(vm, vm.ends.length);
  if (at <= now) return undefined;
  explain(
    vm,
    `That happened ${vm.ends.length} times within an hour, so there is a pause before the next start.`,
  );
  vm.why = {
    cause: `It has crashed ${vm.ends.length} times within an hour, so its next start waits.`,
    until: Math.floor(at),
  };
  setPhase(world.log, vm, 'down', 'it crashed, and its next start is not due yet');
  const elapsed = world.clock.elapsed();
  vm.retry = { since: vm.retry?.since ?? elapsed, at: elapsed + at - now };
  return undefined;
}
