import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import type { JournalEvent } from '../../../cluster/quorum-disk/journalEvents.ts';
import { runsNothing } from '../../../cluster/survey/fates.ts';
import { excludingRejoining, survey } from '../../../cluster/survey/survey.ts';
import { noLongerWanted } from '../../start/noteLeftOff.ts';
import { isWaiting, tryLater } from '../model/again.ts';
import { diedOf } from '../model/deaths.ts';
import { setPhase } from '../model/phase.ts';
import { lossText } from '../model/recordOf.ts';
import { changed, isDown, type RoundState } from '../model/roundState.ts';
import { hasHost, homesToHandOver, type RoundVm, runsSomewhere } from '../model/roundVm.ts';
import { closeOpenStarts } from '../plan/apply.ts';
import { throughEngine } from '../plan/askSilent.ts';
import { dropGoneDisks } from '../plan/goneDisks.ts';
import { place } from '../plan/place.ts';
import type { Placed } from '../plan/placeByPlan.ts';
import { placeView, refreshMembers } from '../plan/planning.ts';
import { reportSilentHosts } from '../plan/silentHosts.ts';
import { takeAdminRequests } from './wishes.ts';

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

/** What a test placement says about the VMs whose next try is due. */
interface Prospects {
  /** The VMs that can be tried now: they would get a host, or have turned out to run. */
  retryable: RoundVm[];
  /** True if some hosts are still starting their own VMs, so that another test is worthwhile soon. */
  isAnyHostRejoining: boolean;
  /** Where each VM would go, or why it would stay down, by UUID. */
  placements: ReadonlyMap<string, Placed>;
}

/**
 * Prepares the next try of a round that has ended, and returns true if the round should run again.
 * `Round.isDue` calls this every few seconds.
 *
 * A VM that stays down is tried again if its next try is due, another host has joined, the policy has changed
 * or an admin asks for it. A VM is also tried again if it went down before it was handed over to the host
 * that ran it. These VMs are then ready to be planned again, failed starts no longer exclude a host, and the
 * journals are open again. If no host has room, the hosts are only asked, and no journal is written.
 *
 * The result is also true if the last VMs that were down are no longer wanted, so that the round can end.
 */
export async function tryAgain(state: RoundState): Promise<boolean> {
  const { now, hasClusterChanged, isPollDue } = await findChanges(state);
  const isDue = (vm: RoundVm): boolean => isWaiting(vm) && (hasClusterChanged || (vm.retry?.at ?? 0) <= now);
  // A VM that is no longer wanted must not be tried, so those are given up before the due VMs are chosen.
  let hasGivenUpAll = false;
  if (isPollDue || state.vms.some(isDue)) hasGivenUpAll = await dropUnwanted(state);
  const stopped = await stoppedBeforeHandover(state, { askMembers: isPollDue });
  const retryable = await keepRetryable(state, state.vms.filter(isDue), now);
  if (retryable.length === 0 && stopped.length === 0) return hasGivenUpAll;

  await reopenJournals(state);
  for (const vm of stopped) {
    setPhase(state.world.log, vm, 'to-check', `it no longer runs on ${vm.host}`);
    vm.hasRun = true;
    vm.check = checkAtOnce(now);
  }
  for (const vm of retryable) resetForNextTry(state, vm, now);
  return true;
}

interface Changes {
  /** The monotonic time of this look. */
  now: number;
  /** True if a host has joined, or the policy has changed. All VMs that wait are then due at once. */
  hasClusterChanged: boolean;
  /**
   * True about once a minute, and after an admin's request. The hosts are then asked even if no VM is due.
   */
  isPollDue: boolean;
}

/** Brings the round's members, policy and admins' requests up to date, and says what has changed. */
async function findChanges(state: RoundState): Promise<Changes> {
  const { world, atHome } = state;
  const membersBefore = new Set(state.members);
  await dropGoneDisks(state);
  await refreshMembers(state);
  const now = world.clock.elapsed();
  await freeFromDeadHosts(state, now);
  const hasHostJoined = !atHome && state.members.some((host) => !membersBefore.has(host));
  const { policy } = await world.policy();
  const hasClusterChanged = hasHostJoined || policy.revision !== state.policy.revision;
  state.policy = policy;
  const hasRequest = await takeAdminRequests(state);
  const isPollDue = hasRequest || now - (state.lookedAt ?? 0) >= pollEveryMs;
  if (isPollDue) {
    state.lookedAt = now;
    await askSilentHosts(state, now);
  }
  return { now, hasClusterChanged, isPollDue };
}

/** Returns those of the `due` VMs that can be tried now, and postpones the others. */
async function keepRetryable(state: RoundState, due: RoundVm[], now: number): Promise<RoundVm[]> {
  // A rejoin (`atHome`) needs no test, since its VMs are tried on this host first.
  if (state.atHome || due.length === 0) return due;
  const prospects = await placeAsTest(state, due);
  const postponed = due.filter((vm) => !prospects.retryable.includes(vm));
  for (const vm of postponed) postpone(vm, prospects, now);
  if (postponed.length > 0) changed(state);
  return prospects.retryable;
}

/**
 * Returns a search for a VM that does not wait. No start is on its way, so the first survey without the VM
 * proves that the VM does not run on its host.
 */
const checkAtOnce = (now: number): NonNullable<RoundVm['check']> => ({ since: now, patientMs: 0 });

/** Schedules the next try of a VM that cannot be tried now, and updates the reasons that the admin sees. */
function postpone(vm: RoundVm, { isAnyHostRejoining, placements }: Prospects, now: number): void {
  tryLater(vm, now, { soon: isAnyHostRejoining });
  const placed = placements.get(vm.uuid);
  // The VM's first obstacle may be gone, and the admin must learn of the next one. But if a start has failed,
  // that failure stays the better reason.
  const mayReplaceReasons = vm.attempts.length === 0 && !isAnyHostRejoining;
  if (mayReplaceReasons && placed?.outcome === 'down' && placed.why !== undefined) {
    vm.reasons = placed.reasons;
    vm.why = placed.why;
  }
  if (vm.chosen === undefined) return;
  // An admin has chosen a host for the VM. The choice is dropped, and the admin sees why it could not be met.
  delete vm.chosen;
  vm.reasons = placed?.reasons ?? vm.reasons;
  // `why` sums up the earlier reasons, and would contradict the new ones.
  if (placed !== undefined) delete vm.why;
}

/** Clears what the last try has left on a VM that is down, so that the round plans the VM again. */
function resetForNextTry({ world }: RoundState, vm: RoundVm, now: number): void {
  vm.reasons = [];
  vm.excluded = [];
  vm.attempts = vm.attempts.slice(-keptAttempts);
  // If an earlier start may still succeed on some host, the VM is looked for there first.
  const { mayComeUpOn } = vm;
  setPhase(world.log, vm, mayComeUpOn === undefined ? 'to-plan' : 'to-check', 'it is tried again');
  if (mayComeUpOn === undefined) return;
  vm.host = mayComeUpOn;
  vm.check = checkAtOnce(now);
  delete vm.mayComeUpOn;
}

/**
 * Some VMs stay down because a silent host might run them. This makes their next try due at once if that host
 * is now confirmed to run nothing, e.g. because it has been fenced.
 */
async function freeFromDeadHosts({ world, vms, members }: RoundState, now: number): Promise<void> {
  // A host's fate is what the cluster knows about its loss. It is read once per host, not per VM: each answer
  // takes several tools, and this function runs every two seconds.
  const hostsInDoubt = new Set(vms.filter(isWaiting).flatMap(({ mayComeUpOn }) => mayComeUpOn ?? []));
  for (const host of hostsInDoubt) {
    if (members.includes(host) || !runsNothing(await world.fates.of(host))) continue;
    for (const vm of vms) {
      const { mayComeUpOn, retry } = vm;
      if (mayComeUpOn !== host || retry === undefined || !isWaiting(vm)) continue;
      // The results of the VM's open starts will never be known.
      closeOpenStarts(vm, world.clock.now(), { reason: `${host} is down.` });
      delete vm.mayComeUpOn;
      delete vm.migratingTo;
      vm.retry = { ...retry, at: now };
    }
  }
}

/**
 * Asks the silent members that might run a VM that is down. If such a member answers again, the VM's next try
 * is due at once, because until that try the admins are still advised to fence the member.
 */
async function askSilentHosts({ world, vms, members, mute }: RoundState, now: number): Promise<void> {
  const waiting = vms.filter(isWaiting);
  // `mute` has the members that gave no answer in any way. A `hurried` host gets no second call.
  const silent = members.filter((host) => mute.has(host) && waiting.some((vm) => vm.mayComeUpOn === host));
  const { surveys } = await survey(world.peers, world.clock, silent, { hurried: new Set(silent) });
  for (const vm of waiting) {
    const hasAnswered = surveys.some(({ host }) => host === vm.mayComeUpOn);
    if (hasAnswered && vm.retry !== undefined) vm.retry = { ...vm.retry, at: now };
  }
}

/**
 * Returns the VMs that no longer run where they ran, and that were not handed over yet. If `askMembers` is
 * false, only the VMs of dead hosts are found.
 */
async function stoppedBeforeHandover(
  { world, vms, members }: RoundState,
  { askMembers }: { askMembers: boolean },
): Promise<RoundVm[]> {
  const toHandOver = vms.filter(hasHost).filter((vm) => runsSomewhere(vm) && homesToHandOver(vm).length > 0);
  const hosts = [...new Set(toHandOver.map(({ host }) => host))];
  const deadHosts = new Set<string>();
  for (const host of hosts) {
    if (!members.includes(host) && runsNothing(await world.fates.of(host))) deadHosts.add(host);
  }
  const asked = askMembers ? hosts.filter((host) => members.includes(host)) : [];
  const { surveys } = await survey(world.peers, world.clock, asked, { hurried: new Set(asked) });
  return toHandOver.filter(({ uuid, host }) => {
    if (deadHosts.has(host)) return true;
    const answer = surveys.find((each) => each.host === host);
    // A missing answer proves nothing, and a host that is still starting its own VMs may yet start this VM.
    if (answer === undefined || answer.rejoining === true) return false;
    return !answer.running.some((vm) => vm.uuid === uuid);
  });
}

/**
 * Gives up VMs that are no longer in any run record: an admin has decided meanwhile that they stay off. True
 * if VMs were down, and all of them are given up now.
 */
async function dropUnwanted(state: RoundState): Promise<boolean> {
  const down = state.vms.filter((vm) => isDown(state, vm));
  if (down.length === 0) return false;
  const records = await Promise.all([...state.notes.disks.values()].map((disk) => disk.runRecord()));
  // A run record that cannot be used may want any of the VMs.
  if (records.some((record) => record.state !== 'good')) return false;
  const wanted = new Set(
    records.flatMap((record) => (record.state === 'good' ? record.value.vms.map(({ uuid }) => uuid) : [])),
  );
  // The VMs that the round no longer retries can be left off too, and its next record must not call them
  // down.
  const givenUp = state.vms.filter((vm) => ['down', 'refused'].includes(vm.phase) && !down.includes(vm));
  const unwanted = [...down, ...givenUp].filter(({ uuid }) => !wanted.has(uuid));
  for (const vm of unwanted) {
    setPhase(state.world.log, vm, 'not-wanted', 'it is no longer in the run record');
    vm.reasons = [noLongerWanted];
    delete vm.retry;
    changed(state);
  }
  return down.every((vm) => unwanted.includes(vm));
}

/** Asks the members again, and has the planner place the `due` VMs as a test. No VM is changed. */
async function placeAsTest(state: RoundState, due: readonly RoundVm[]): Promise<Prospects> {
  const { world, members, vms } = state;
  const askThroughEngine = throughEngine(state, due);
  const mayRunDueVm = (host: string): boolean => due.some(({ mayComeUpOn }) => mayComeUpOn === host);
  const surveyed = await survey(world.peers, world.clock, members, {
    hurried: new Set(members),
    otherwise: (silentHosts) => askThroughEngine(silentHosts.filter(mayRunDueVm)),
  });
  reportSilentHosts(state, surveyed);
  const answers = [...surveyed.surveys, ...surveyed.indirect];
  const candidates: RoundVm[] = [];
  for (const vm of due) if (await isBeyondDoubt(state, vm, answers)) candidates.push(vm);
  // The planner sees all VMs of the round, and the candidates as they would be in a new try.
  const testVms = vms.map(
    (vm): RoundVm => (candidates.includes(vm) ? { ...vm, phase: 'to-plan', excluded: [] } : vm),
  );
  const { placed } = place(testVms, placeView(state, excludingRejoining(surveyed)));
  const startable = new Set(placed.filter(({ outcome }) => outcome === 'start').map(({ uuid }) => uuid));
  // A VM that has turned out to run needs no room.
  const hasComeUp = ({ uuid, mayComeUpOn }: RoundVm): boolean =>
    answers.some(({ host, running }) => host === mayComeUpOn && running.some((vm) => vm.uuid === uuid));
  return {
    retryable: candidates.filter((vm) => startable.has(vm.uuid) || hasComeUp(vm)),
    isAnyHostRejoining: surveyed.surveys.some(({ rejoining }) => rejoining === true),
    placements: new Map(placed.map((each) => [each.uuid, each])),
  };
}

/** True if no earlier start or migration of the VM is in doubt: the VM has come up, or it no longer can. */
async function isBeyondDoubt(
  { world, members }: RoundState,
  { uuid, migratingTo, mayComeUpOn: host }: RoundVm,
  surveys: readonly HostSurvey[],
): Promise<boolean> {
  if (host === undefined) return true;
  const answer = surveys.find((each) => each.host === host);
  // A host that does not answer may run the VM, unless it is confirmed to run nothing.
  if (answer === undefined) return !members.includes(host) && runsNothing(await world.fates.of(host));
  const vmThere = answer.running.find((vm) => vm.uuid === uuid);
  const isLibvirtSilent = answer.defined === undefined;
  // A process on the target of a migration may be the VM, or only the half that receives it. Only libvirt
  // could tell which.
  if (isLibvirtSilent && migratingTo === host) return vmThere === undefined;
  // A libvirt that is silent may still carry out the start.
  if (isLibvirtSilent && vmThere === undefined) return false;
  const mayYetComeUp = answer.rejoining === true || vmThere?.starting === true || vmThere?.paused === true;
  return !mayYetComeUp;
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
  const awaitsHandover = homesToHandOver(vm).length > 0 && host !== undefined;
  return awaitsHandover ? [{ what: 'elsewhere', uuid, host }] : died;
}
