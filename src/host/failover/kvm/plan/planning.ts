import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import type { JournalEvent } from '../../../cluster/quorum-disk/journalEvents.ts';
import { runsNothing } from '../../../cluster/survey/fates.ts';
import { excludingRejoining, type Surveyed, survey } from '../../../cluster/survey/survey.ts';
import type { Log } from '../../../host.ts';
import { tryLater } from '../model/again.ts';
import { setPhase } from '../model/phase.ts';
import { peerSilent, waitingForRejoin } from '../model/problems.ts';
import { changed, clear, explain, type RoundState, report } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { startsFailed } from '../model/why.ts';
import { announce } from './announce.ts';
import { apply, sparePlannedThatRun } from './apply.ts';
import { throughEngine } from './askSilent.ts';
import { hostsInDoubt } from './check.ts';
import { holdBack } from './holdBack.ts';
import { place } from './place.ts';
import type { Placed, PlaceView } from './placeByPlan.ts';
import { reportSilentHosts } from './silentHosts.ts';

/*
 * This file makes one plan of a round: it asks the hosts what they run, and finds a host for each VM that
 * runs nowhere. The round calls `planNow` whenever `isPlanningDue`. The functions below `planNow` are its
 * steps, in their order. The round also uses some of these steps between two plans.
 */

/** A fenced host needs at least this long to boot, so `surveyBooted` does not ask it earlier. */
const bootMs = 30_000;
/** How long VMs wait for hosts that are starting their own VMs. */
const rejoinPatienceMs = 120_000;

/**
 * True if the VM needs a host, or is to be looked for now. A VM without `check.next` is looked for at once.
 */
const isDue = ({ phase, check }: RoundVm, now: number): boolean =>
  phase === 'to-plan' || (phase === 'to-check' && (check?.next ?? 0) <= now);

/** True if any VM of the round must be checked or planned now. */
export const isPlanningDue = ({ vms, world }: RoundState): boolean =>
  vms.some((vm) => isDue(vm, world.clock.elapsed()));

/** True if the VM is down because an earlier start may still succeed. Every survey looks for such a VM. */
const mayStillComeUp = ({ phase, mayComeUpOn }: RoundVm): boolean =>
  phase === 'down' && mayComeUpOn !== undefined;

/**
 * Asks all members what they run. Then each VM that is due and runs nowhere gets a host, or the reason why it
 * has none. The VMs are announced before the hosts are asked: other owners then see that this round is about
 * to start them, so that two owners cannot both find a VM free and start it.
 *
 * `silentBefore` has the hosts that did not answer an earlier survey, and is updated here. `addArrivedHomes`
 * adds the homes whose quorum disks were mounted here meanwhile to the round. Returns `again` if planning
 * must be repeated, and `later` if members are still starting their own VMs.
 */
export async function planNow(
  state: RoundState,
  silentBefore: Set<string>,
  addArrivedHomes: () => Promise<void>,
): Promise<'done' | 'again' | 'later'> {
  await refreshMembers(state);
  const vmCountBefore = state.vms.length;
  const examined = state.vms.filter((vm) => isDue(vm, state.world.clock.elapsed()) || mayStillComeUp(vm));
  const announced = await announce(state);
  const answers = await askAllHosts(state, examined, silentBefore);
  const surveyed = answers.members;
  noteSilence(state, surveyed, silentBefore);
  noteSurvey(state, surveyed);

  const awaited = rejoinsToAwait(state, surveyed);
  reportAwaitedRejoins(state, awaited);
  if (awaited.length > 0) {
    // While the round yields, `announce` withdraws its VMs, since the rejoining members may have to start
    // some of them.
    state.yields = true;
    await announce(state);
    return 'later';
  }
  delete state.yields;

  if (isFirstPlanAhead(state)) {
    // Hosts that fail together are planned together. Otherwise low-priority VMs of one host would take the
    // room that more important VMs of another host need.
    await addArrivedHomes();
    // The round's periodic poll may also have added VMs while the hosts were being asked.
    if (state.vms.length > vmCountBefore) return 'again';
    const silent = surveyed.silent.map(({ host }) => host);
    await state.notes.write([...state.losses.keys()], { what: 'surveyed', silent });
  }

  const ofAllHosts = mergeAnswers(state, answers);
  await sparePlannedThatRun(state, ofAllHosts);
  for (const vm of examined) await apply(state, vm, ofAllHosts, answers.absent.empty);
  // The survey may have freed a VM that this round had not announced. Another owner may have asked the hosts
  // earlier, and not know that this round wants the VM too. The next plan announces the VM and asks again.
  if (examined.some(({ uuid, phase }) => phase === 'to-plan' && !announced.has(uuid))) return 'again';

  await holdBack(state, examined);
  await placeAll(state, examined, surveyed);
  reportSilentHosts(state, surveyed);
  await announce(state);
  changed(state);
  return 'done';
}

/** True until this owner has made its first plan. */
const isFirstPlanAhead = ({ plannedAt }: RoundState): boolean => plannedAt === undefined;

/**
 * Reads the members and the heartbeats again, and sorts the hosts into the lists of `state`:
 *
 * | | online | offline |
 * |---|---|---|
 * | failed hosts whose VMs this round handles | `back` | in no list |
 * | all other hosts, and in a rejoin this host | `members` | `absent` |
 */
export async function refreshMembers(state: RoundState): Promise<void> {
  const [{ members }, heard] = await Promise.all([
    state.world.engine.state(),
    state.world.heartbeats.heard(),
  ]);
  state.heard = heard;
  const online = members.filter((member) => member.online).map(({ name }) => name);
  const offline = members.filter((member) => !member.online).map(({ name }) => name);
  state.members = online.filter((name) => !isFailedHome(state, name));
  state.back = online.filter((name) => isFailedHome(state, name));
  state.absent = offline.filter((name) => !isFailedHome(state, name));
}

/**
 * True if the host failed and its quorum disk is still here. A host that is up but cannot get its disk counts
 * as a normal member. A rejoin (`atHome`) has no failed homes.
 */
function isFailedHome({ losses, notes, atHome }: RoundState, host: string): boolean {
  const loss = losses.get(host);
  return !atHome && loss !== undefined && loss.state !== 'member' && notes.disks.has(host);
}

/** Returns the failed homes that have not become members again. */
const offlineHomes = (state: RoundState): string[] =>
  [...state.losses.keys()].filter((home) => isFailedHome(state, home) && !state.back.includes(home));

/** The answers of all hosts. Only `members` get VMs, but a VM may be running on any host. */
interface Answers {
  members: Surveyed;
  /** Failed homes that are members again. */
  back: Surveyed;
  /** Failed homes that answer, but are not members. */
  booted: HostSurvey[];
  absent: Absent;
}

async function askAllHosts(
  state: RoundState,
  examined: readonly RoundVm[],
  silentBefore: ReadonlySet<string>,
): Promise<Answers> {
  const { peers, clock } = state.world;
  // Silent hosts are also asked through the engine (`otherwise`). The `hurried` hosts get no second call.
  const otherwise = throughEngine(state, examined);
  const [members, back, booted, absent] = await Promise.all([
    survey(peers, clock, state.members, { hurried: silentBefore, otherwise }),
    survey(peers, clock, state.back, { hurried: new Set(state.back), otherwise }),
    surveyBooted(state),
    lookForAbsent(state, examined),
  ]);
  return { members, back, booted, absent };
}

/**
 * Asks the failed hosts that are not members what they run. Such a host may have booted without starting its
 * cluster engine, and an admin may have started its VMs there, which no member would know.
 */
export async function surveyBooted(state: RoundState): Promise<HostSurvey[]> {
  const { world, joinedAt } = state;
  if (world.clock.elapsed() - joinedAt < bootMs) return [];
  const homes = offlineHomes(state);
  return (await survey(world.peers, world.clock, homes, { hurried: new Set(homes) })).surveys;
}

/** What is known about the hosts that are not members. */
interface Absent {
  /** Hosts that are confirmed to run nothing. */
  empty: ReadonlySet<string>;
  /** Answers of hosts that still respond: their cluster engine has stopped, but their VMs keep running. */
  surveys: HostSurvey[];
}

/**
 * Finds out which hosts outside the cluster are confirmed to run nothing, and collects the answers of those
 * that still respond. A doubtful fencing is trusted only if none of `vms` runs, may start or is planned on
 * the fenced host.
 */
export async function lookForAbsent(state: RoundState, vms: readonly RoundVm[]): Promise<Absent> {
  const { members, absent, world } = state;
  const inDoubt = hostsInDoubt(vms, new Set(members));
  const hosts = new Set([...absent, ...inDoubt]);
  // The failed homes are already confirmed to run nothing; otherwise their VMs would not be in the round.
  const homes = offlineHomes(state);
  for (const home of homes) hosts.delete(home);
  const fates = await Promise.all(
    [...hosts].map(async (host) => ({
      host,
      fate: await world.fates.of(host, { trusting: !inDoubt.includes(host) }),
    })),
  );
  return {
    empty: new Set([...homes, ...fates.filter(({ fate }) => runsNothing(fate)).map(({ host }) => host)]),
    surveys: fates.flatMap(({ fate }) => fate.answer ?? []),
  };
}

/** Reports the silent hosts and adds them to `silentBefore`. Undoes both for hosts that answer again. */
function noteSilence(state: RoundState, { surveys, silent }: Surveyed, silentBefore: Set<string>): void {
  for (const { host, unavailable } of silent) {
    silentBefore.add(host);
    report(state, peerSilent(host, unavailable));
  }
  for (const { host } of surveys) {
    // The host alone identifies the problem, so the reason is left empty.
    if (silentBefore.delete(host)) clear(state, peerSilent(host, ''));
  }
}

/** Remembers when the hosts were asked, which of them answered, and how far their clocks are ahead. */
export function noteSurvey(state: RoundState, { at, surveys, ahead }: Surveyed): void {
  state.ahead = new Map([...state.ahead, ...ahead]);
  state.surveyed = { at, hosts: new Set(surveys.map(({ host }) => host)) };
}

/**
 * Returns the members for which the first plan of a failover must wait, because they are still starting their
 * own VMs, as when a whole site powers on. If the VMs of a host that stayed down were planned earlier, they
 * would get memory that only looks free.
 */
function rejoinsToAwait(state: RoundState, { surveys }: Surveyed): string[] {
  const isFirstPlanOfFailover = !state.atHome && isFirstPlanAhead(state);
  const mayWait = isFirstPlanOfFailover && state.world.clock.elapsed() - state.joinedAt < rejoinPatienceMs;
  return mayWait ? surveys.filter((one) => one.rejoining === true).map(({ host }) => host) : [];
}

/** Reports the members that the plan waits for, and clears that problem for the other members. */
function reportAwaitedRejoins(state: RoundState, awaited: readonly string[]): void {
  for (const host of state.members) {
    if (awaited.includes(host)) report(state, waitingForRejoin(host));
    else clear(state, waitingForRejoin(host));
  }
}

/** Returns one survey with every answer, including those that came through the engine (`indirect`). */
const mergeAnswers = (state: RoundState, { members, back, booted, absent }: Answers): Surveyed => ({
  ...members,
  surveys: [
    ...withoutOwnRejoin(state, members),
    ...members.indirect,
    ...back.surveys,
    ...back.indirect,
    ...booted,
    ...absent.surveys,
  ],
});

/**
 * Returns the surveys, with this host not marked as `rejoining` if this round is its rejoin. Otherwise the
 * round would wait for itself.
 */
const withoutOwnRejoin = ({ atHome, world }: RoundState, { surveys }: Surveyed): HostSurvey[] =>
  surveys.map((one) => (atHome && one.host === world.self ? { ...one, rejoining: false } : one));

/** A VM, and where the plan puts it. */
interface Decision {
  vm: RoundVm;
  placed: Placed;
}

/** Places those VMs of `examined` that need a host, and writes the plan to the journal of each home. */
async function placeAll(state: RoundState, examined: readonly RoundVm[], surveyed: Surveyed): Promise<void> {
  const { world, notes } = state;
  const due = examined.filter(({ phase }) => phase === 'to-plan');
  // A VM that came to need a host after the hosts were asked waits for the next survey.
  const considered = state.vms.filter((vm) => vm.phase !== 'to-plan' || due.includes(vm));
  const isFirstPlan = isFirstPlanAhead(state);
  // The first plan has already waited for hosts that are starting their own VMs. Later plans avoid these
  // hosts.
  const placement = place(
    considered,
    placeView(state, isFirstPlan ? surveyed : excludingRejoining(surveyed)),
  );
  state.plannedAt ??= Math.floor(world.clock.now());
  if (isFirstPlan && placement.plan !== undefined) state.plan = placement.plan;

  const dueByUuid = new Map(due.map((vm) => [vm.uuid, vm]));
  const decisions = placement.placed.flatMap((placed): Decision[] => {
    const vm = dueByUuid.get(placed.uuid);
    return vm === undefined ? [] : [{ vm, placed }];
  });
  for (const { vm, placed } of decisions) applyPlacement(world.log, vm, placed, world.clock.elapsed());

  await Promise.all(
    [...state.losses.keys()].map(async (home) => {
      const ofHome = decisions.filter(({ vm }) => vm.homes.includes(home));
      if (ofHome.length > 0 || isFirstPlan) await notes.write([home], plannedEvent(ofHome));
    }),
  );
}

/** Returns everything that decides where VMs are placed, apart from the VMs themselves. */
export function placeView({ losses, members, policy, world }: RoundState, surveyed: Surveyed): PlaceView {
  const homes = [...losses.keys()];
  return {
    surveyed,
    policy,
    failed: homes.filter((home) => !members.includes(home)),
    up: homes.filter((home) => members.includes(home)),
    now: world.clock.elapsed(),
  };
}

/** Applies a placement to the VM: it becomes `planned` on its host, or `down` with the reasons. */
function applyPlacement(log: Log, vm: RoundVm, placed: Placed, now: number): void {
  if (placed.outcome === 'down') {
    setPhase(log, vm, 'down', 'no host can take it');
    vm.noHost = true;
    vm.why = startsFailed(vm) ?? placed.why ?? { cause: placed.reasons.join(' ') };
    // If no host may ever take the VM, it gets no further try.
    if (placed.final === true) delete vm.retry;
    else tryLater(vm, now);
    explain(vm, ...placed.reasons);
    return;
  }
  const { host, position } = placed;
  setPhase(log, vm, 'planned', `it gets position ${position} on ${host}`);
  vm.host = host;
  vm.position = position;
  delete vm.noHost;
  vm.planned ??= { host, position };
  explain(vm, ...placed.reasons);
}

/** Returns the journal's entry for these decisions. A VM that stays down has the host null. */
const plannedEvent = (decisions: readonly Decision[]): JournalEvent => ({
  what: 'planned',
  vms: decisions.map(({ vm: { uuid, name }, placed }) =>
    placed.outcome === 'start'
      ? { uuid, name, host: placed.host, position: placed.position }
      : { uuid, name, host: null },
  ),
});
