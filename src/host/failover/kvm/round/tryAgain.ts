import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import type { JournalEvent } from '../../../cluster/quorum-disk/journalEvents.ts';
import { runsNothing } from '../../../cluster/survey/fates.ts';
import { excludingRejoining, survey } from '../../../cluster/survey/survey.ts';
import { isWaiting, tryLater } from '../model/again.ts';
import { diedOf } from '../model/deaths.ts';
import { setPhase } from '../model/phase.ts';
import { lossText } from '../model/recordOf.ts';
import { changed, isDown, type RoundState } from '../model/roundState.ts';
import { hasHost, homesToHandOver, type RoundVm, runsSomewhere } from '../model/roundVm.ts';
import { closeOpen } from '../plan/apply.ts';
import { throughEngine } from '../plan/askSilent.ts';
import { dropGoneDisks } from '../plan/goneDisks.ts';
import { place } from '../plan/place.ts';
import type { Placed } from '../plan/placeByPlan.ts';
import { placeView, refreshMembers } from '../plan/planning.ts';
import { reportSilentHosts } from '../plan/silentHosts.ts';
import { takeAdminRequests } from './wishes.ts';

const noPlacements: ReadonlyMap<string, Placed> = new Map();
/**
 * How many earlier starts are kept per VM, so that its record does not grow for as long as the VM cannot be
 * started.
 */
const keptAttempts = 20;
/**
 * How often to check that the VMs that are not handed over yet still run, and that the VMs that are down are
 * still wanted.
 */
const pollEveryMs = 60_000;

/**
 * Prepares the next try of a round that has ended, and returns true if the round should run again.
 *
 * A VM that stays down is tried again if its next try is due, another host has joined, the policy has changed
 * or an admin asks for it. A VM is also tried again if it went down before it was handed over to the host
 * that ran it. These VMs are then ready to be planned again, failed starts no longer exclude a host, and the
 * journals are open again. If no host has room, the hosts are only asked, and no journal is written.
 *
 * The result is also true if the last VMs that were down are no longer wanted, so that the round can end.
 */
export async function tryAgain(state: RoundState): Promise<boolean> {
  const { world, atHome } = state;
  const membersBefore = new Set(state.members);
  await dropGoneDisks(state);
  await refreshMembers(state);
  const now = world.clock.elapsed();
  await freeFromDeadHosts(state, now);
  const hasHostJoined = !atHome && state.members.some((host) => !membersBefore.has(host));
  const { policy } = await world.policy();
  const isChanged = hasHostJoined || policy.revision !== state.policy.revision;
  state.policy = policy;
  const hasRequest = await takeAdminRequests(state);
  const isPollDue = hasRequest || now - (state.lookedAt ?? 0) >= pollEveryMs;
  if (isPollDue) {
    state.lookedAt = now;
    await askSilentHosts(state, now);
  }
  const isDue = (vm: RoundVm): boolean => isWaiting(vm) && (isChanged || (vm.retry?.at ?? 0) <= now);
  const isNoneLeftDown = (isPollDue || state.vms.some(isDue)) && (await dropUnwanted(state));
  const missing = await missingVms(state, isPollDue);
  const due = state.vms.filter(isDue);
  // A rejoin needs no test, since its VMs are tried on this host first.
  const { able, soon, placements } =
    atHome || due.length === 0
      ? { able: due, soon: false, placements: noPlacements }
      : await placeAsTest(state, due);
  for (const vm of due) {
    if (able.includes(vm)) continue;
    tryLater(vm, now, soon);
    const placed = placements.get(vm.uuid);
    // The VM's first obstacle may be gone, and the admin must learn of the next one. But if a start has
    // failed, that stays the better reason.
    const mayReplaceReasons = vm.attempts.length === 0 && !soon;
    if (mayReplaceReasons && placed?.outcome === 'down' && placed.why !== undefined) {
      vm.reasons = placed.reasons;
      vm.why = placed.why;
    }
    if (vm.chosen === undefined) continue;
    // The admin who chose that host sees why it could not take the VM.
    delete vm.chosen;
    vm.reasons = placed?.reasons ?? vm.reasons;
    if (placements.has(vm.uuid)) delete vm.why;
  }
  if (able.length < due.length) changed(state);
  if (able.length === 0 && missing.length === 0) return isNoneLeftDown;
  await reopenJournals(state);
  // No start is on its way, so with `patientMs` 0 the first answer without the VM proves that it is not
  // there.
  for (const vm of missing) {
    setPhase(world.log, vm, 'to-check', `it no longer runs on ${vm.host}`);
    vm.hasRun = true;
    vm.check = { since: now, patientMs: 0 };
  }
  for (const vm of able) {
    vm.reasons = [];
    vm.excluded = [];
    vm.attempts = vm.attempts.slice(-keptAttempts);
    // If an earlier start may still succeed on some host, the VM is looked for there first.
    const { mayComeUpOn: host } = vm;
    setPhase(world.log, vm, host === undefined ? 'to-plan' : 'to-check', 'it is tried again');
    if (host === undefined) continue;
    vm.host = host;
    vm.check = { since: now, patientMs: 0 };
    delete vm.mayComeUpOn;
  }
  return true;
}

/**
 * Makes VMs due at once that stayed down because a silent host might run them, if that host is now confirmed
 * to run nothing, e.g. because it has been fenced.
 */
async function freeFromDeadHosts({ world, vms, members }: RoundState, now: number): Promise<void> {
  // The fate is read once per host, not per VM: each answer takes several tools, and this function runs every
  // two seconds.
  for (const host of new Set(vms.filter(isWaiting).flatMap(({ mayComeUpOn }) => mayComeUpOn ?? []))) {
    if (members.includes(host) || !runsNothing(await world.fates.of(host))) continue;
    for (const vm of vms) {
      const { mayComeUpOn, retry } = vm;
      if (mayComeUpOn !== host || retry === undefined || !isWaiting(vm)) continue;
      closeOpen(vm, world.clock.now(), undefined, `${host} is down.`);
      delete vm.mayComeUpOn;
      delete vm.migratingTo;
      vm.retry = { ...retry, at: now };
    }
  }
}

/**
 * Makes VMs due at once that stayed down because a silent member might run them, if that member answers
 * again. Until they are tried, the admins are advised to fence that member.
 */
async function askSilentHosts({ world, vms, members, mute }: RoundState, now: number): Promise<void> {
  const waiting = vms.filter(isWaiting);
  const silent = members.filter((host) => mute.has(host) && waiting.some((vm) => vm.mayComeUpOn === host));
  const { surveys } = await survey(world.peers, world.clock, silent, { hurried: new Set(silent) });
  for (const vm of waiting) {
    const hasAnswered = surveys.some(({ host }) => host === vm.mayComeUpOn);
    if (hasAnswered && vm.retry !== undefined) vm.retry = { ...vm.retry, at: now };
  }
}

/**
 * Returns the VMs that no longer run where they ran, and that were not handed over yet. If `ask` is false,
 * the members are not asked, so only VMs of dead hosts are found.
 */
async function missingVms({ world, vms, members }: RoundState, ask: boolean): Promise<RoundVm[]> {
  const left = vms.filter(hasHost).filter((vm) => runsSomewhere(vm) && homesToHandOver(vm).length > 0);
  const hosts = [...new Set(left.map(({ host }) => host))];
  const gone = new Set<string>();
  for (const host of hosts) {
    if (!members.includes(host) && runsNothing(await world.fates.of(host))) gone.add(host);
  }
  const asked = ask ? hosts.filter((host) => members.includes(host)) : [];
  const { surveys } = await survey(world.peers, world.clock, asked, { hurried: new Set(asked) });
  return left.filter(({ uuid, host }) => {
    const answer = surveys.find((one) => one.host === host);
    // A host that is still starting its own VMs may yet start this one. A host without an answer proves
    // nothing.
    const stopped = answer?.rejoining !== true && answer?.running.some((vm) => vm.uuid === uuid) === false;
    return gone.has(host) || stopped;
  });
}

/**
 * Gives up VMs that are no longer in any run record: an admin has decided meanwhile that they stay off. True
 * if this leaves no VM that is down.
 */
async function dropUnwanted(state: RoundState): Promise<boolean> {
  const down = state.vms.filter((vm) => isDown(state, vm));
  if (down.length === 0) return false;
  const records = await Promise.all([...state.notes.disks.values()].map((disk) => disk.runRecord()));
  if (records.some((record) => record.state !== 'good')) return false;
  const wanted = new Set(
    records.flatMap((record) => (record.state === 'good' ? record.value.vms.map(({ uuid }) => uuid) : [])),
  );
  const unwanted = down.filter(({ uuid }) => !wanted.has(uuid));
  for (const vm of unwanted) {
    setPhase(state.world.log, vm, 'not-wanted', 'it is no longer in the run record');
    vm.reasons = ['It was shut down, removed or taken over since.'];
    delete vm.retry;
    changed(state);
  }
  return unwanted.length === down.length;
}

/**
 * Asks the members again, and has the `due` VMs placed as a test. `able` has those that can be tried now:
 * they get a host, or have turned out to run. `placements` has the placement of each VM with its reasons, by
 * UUID. `soon` is true if some hosts are still starting their own VMs.
 */
async function placeAsTest(
  state: RoundState,
  due: readonly RoundVm[],
): Promise<{ able: RoundVm[]; soon: boolean; placements: ReadonlyMap<string, Placed> }> {
  const { world, members, vms } = state;
  const ask = throughEngine(state, due);
  const surveyed = await survey(world.peers, world.clock, members, {
    hurried: new Set(members),
    otherwise: (hosts) => ask(hosts.filter((host) => due.some(({ mayComeUpOn }) => mayComeUpOn === host))),
  });
  reportSilentHosts(state, surveyed);
  const answers = [...surveyed.surveys, ...surveyed.indirect];
  const certain: RoundVm[] = [];
  for (const vm of due) if (await isCertain(state, vm, answers)) certain.push(vm);
  const inRound = vms.map((vm): RoundVm => {
    return certain.includes(vm) ? { ...vm, phase: 'to-plan', excluded: [] } : vm;
  });
  const { placed } = place(inRound, placeView(state, excludingRejoining(surveyed)));
  const startable = new Set(placed.filter(({ outcome }) => outcome === 'start').map(({ uuid }) => uuid));
  // A VM that has turned out to run needs no room.
  const hasComeUp = ({ uuid, mayComeUpOn }: RoundVm): boolean =>
    answers.some(({ host, running }) => host === mayComeUpOn && running.some((one) => one.uuid === uuid));
  return {
    able: certain.filter((vm) => startable.has(vm.uuid) || hasComeUp(vm)),
    soon: surveyed.surveys.some(({ rejoining }) => rejoining === true),
    placements: new Map(placed.map((each) => [each.uuid, each])),
  };
}

/** True if the VM can no longer come up where its start was last seen, or has already done so. */
async function isCertain(
  { world, members }: RoundState,
  { uuid, migratingTo, mayComeUpOn: host }: RoundVm,
  surveys: readonly HostSurvey[],
): Promise<boolean> {
  if (host === undefined) return true;
  const answer = surveys.find((one) => one.host === host);
  if (answer !== undefined) {
    const there = answer.running.find((one) => one.uuid === uuid);
    // There is no `defined` if libvirt does not answer. A process on the target of a migration may then be
    // only its receiving half.
    if (migratingTo === host && answer.defined === undefined) return there === undefined;
    // A hypervisor that does not answer may still carry out the start.
    const isKnown = answer.defined !== undefined || there !== undefined;
    const mayYetComeUp = answer.rejoining === true || there?.starting === true || there?.paused === true;
    return isKnown && !mayYetComeUp;
  }
  return !members.includes(host) && runsNothing(await world.fates.of(host));
}

/**
 * Begins the journals again with only what the next owner must know, so that they do not grow for as long as
 * a VM cannot be started.
 */
async function reopenJournals({ world, notes, losses, kind, vms }: RoundState): Promise<void> {
  for (const [home, loss] of losses) {
    if (!notes.disks.has(home)) continue;
    const begun: JournalEvent = {
      what: 'begun',
      owner: world.self,
      kind,
      homes: [...losses.keys()],
      loss: lossText(loss),
    };
    const events = vms.filter(({ homes }) => homes.includes(home)).flatMap(whereabouts);
    await notes.begin(home, [begun, ...events]);
  }
}

/**
 * Returns what a new journal must say about the VM: the host on which it runs or may still come up, or which
 * hosts died after they began to start it.
 */
function whereabouts(vm: RoundVm): JournalEvent[] {
  const { uuid, name, host, mayComeUpOn, deaths = [] } = vm;
  const died = diedOf(uuid, deaths);
  // The target of a migration was not asked to start the VM. The next owner finds the migration on the quorum
  // disk.
  if (mayComeUpOn !== undefined && mayComeUpOn === vm.migratingTo) return died;
  if (mayComeUpOn !== undefined) return [...died, { what: 'starting', uuid, name, host: mayComeUpOn }];
  return homesToHandOver(vm).length > 0 && host !== undefined ? [{ what: 'elsewhere', uuid, host }] : died;
}
