import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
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
 * runs nowhere.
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

/** True if a VM must be checked or planned now. */
export const isPlanningDue = ({ vms, world }: RoundState): boolean =>
  vms.some((vm) => isDue(vm, world.clock.elapsed()));

/**
 * True if the host failed and its quorum disk is still here. A host that is up but cannot get its disk counts
 * as a normal member.
 */
const isAway = ({ losses, notes, atHome }: RoundState, host: string): boolean => {
  const loss = losses.get(host);
  return !atHome && loss !== undefined && loss.state !== 'member' && notes.disks.has(host);
};

/**
 * Reads the members and the heartbeats again, and sorts the hosts. The failed hosts whose VMs this round
 * handles are `back` if they are online again, and otherwise in no list. All other hosts are `members` if
 * they are online, and otherwise `absent`. In a rejoin, this host is one of the `members`.
 */
export async function refreshMembers(state: RoundState): Promise<void> {
  const [{ members }, heard] = await Promise.all([
    state.world.engine.state(),
    state.world.heartbeats.heard(),
  ]);
  state.heard = heard;
  const online = members.filter((member) => member.online).map(({ name }) => name);
  const offline = members.filter((member) => !member.online).map(({ name }) => name);
  state.members = online.filter((name) => !isAway(state, name));
  state.back = online.filter((name) => isAway(state, name));
  state.absent = offline.filter((name) => !isAway(state, name));
}

/**
 * Asks all members what they run. Then each VM that is due and runs nowhere gets a host, or the reason why it
 * has none. The VMs are announced before the hosts are asked, so that two owners cannot both find a VM free
 * and start it (see `announce`).
 *
 * `silentBefore` has the hosts that did not answer an earlier survey, and is updated here. `addArrivedHomes`
 * adds the homes that have arrived meanwhile to the round. Returns `again` if planning must be repeated, and
 * `later` if members are still starting their own VMs.
 */
export async function planNow(
  state: RoundState,
  silentBefore: Set<string>,
  addArrivedHomes: () => Promise<void>,
): Promise<'done' | 'again' | 'later'> {
  const { world, notes } = state;
  await refreshMembers(state);
  const vmCountBefore = state.vms.length;
  // A VM that is down because a start may still succeed on some host is looked for in every survey.
  const examined = state.vms.filter(
    (vm) => isDue(vm, world.clock.elapsed()) || (vm.phase === 'down' && vm.mayComeUpOn !== undefined),
  );
  const announced = await announce(state);
  const otherwise = throughEngine(state, examined);
  // Silent hosts are also asked through the engine (`otherwise`). The `hurried` ones get no second call.
  const [surveyed, back, booted, absent] = await Promise.all([
    survey(world.peers, world.clock, state.members, { hurried: silentBefore, otherwise }),
    survey(world.peers, world.clock, state.back, { hurried: new Set(state.back), otherwise }),
    surveyBooted(state),
    lookForAbsent(state, examined),
  ]);
  noteSilence(state, surveyed, silentBefore);
  // `ahead` says how far each host's clock is ahead of ours.
  state.ahead = new Map([...state.ahead, ...surveyed.ahead]);
  state.surveyed = { at: surveyed.at, hosts: new Set(surveyed.surveys.map(({ host }) => host)) };
  if (waitsForRejoin(state, surveyed)) {
    // While the round yields, `announce` withdraws its VMs, since those members may have to start some of
    // them.
    state.yields = true;
    await announce(state);
    return 'later';
  }
  delete state.yields;
  // Hosts that fail together are planned together. Otherwise low-priority VMs of one would take the room that
  // more important VMs of another need.
  if (state.plannedAt === undefined) {
    await addArrivedHomes();
    // The round's periodic poll may also have added VMs while the hosts were being asked.
    if (state.vms.length > vmCountBefore) return 'again';
  }
  // Only the survey for the first plan is journaled.
  if (state.plannedAt === undefined) {
    const silent = surveyed.silent.map(({ host }) => host);
    await notes.write([...state.losses.keys()], { what: 'surveyed', silent });
  }
  // Hosts that get no VMs still report which VMs run there. `indirect` has the answers through the engine.
  const seen = {
    ...surveyed,
    surveys: [
      ...withoutOwnRejoin(state, surveyed),
      ...surveyed.indirect,
      ...back.surveys,
      ...back.indirect,
      ...booted,
      ...absent.surveys,
    ],
  };
  await sparePlannedThatRun(state, seen);
  for (const vm of examined) await apply(state, vm, seen, absent.empty);
  // This survey may have freed a VM that we had not announced. Another owner may have asked the hosts before
  // us, and not know that we want that VM too. So we announce it, and ask again.
  if (examined.some(({ uuid, phase }) => phase === 'to-plan' && !announced.has(uuid))) return 'again';
  await holdBack(state, examined);
  await placeAll(state, examined, surveyed);
  reportSilentHosts(state, surveyed);
  await announce(state);
  changed(state);
  return 'done';
}

/**
 * Returns the surveys, with this host not marked as `rejoining` if this round is its rejoin. This very round
 * starts the host's own VMs, so it must not wait for the host to finish that.
 */
const withoutOwnRejoin = ({ atHome, world }: RoundState, { surveys }: Surveyed): HostSurvey[] =>
  surveys.map((one) => (atHome && one.host === world.self ? { ...one, rejoining: false } : one));

/**
 * True while the first plan of a failover must wait for members that are still starting their own VMs, as
 * when a whole site powers on. If the VMs of a host that stayed down were planned earlier, they would get
 * memory that only looks free.
 */
function waitsForRejoin(state: RoundState, { surveys }: Surveyed): boolean {
  const { clock } = state.world;
  const rejoining = surveys.filter((one) => one.rejoining === true).map(({ host }) => host);
  const wait =
    !state.atHome &&
    state.plannedAt === undefined &&
    rejoining.length > 0 &&
    clock.elapsed() - state.joinedAt < rejoinPatienceMs;
  for (const host of state.members) {
    if (wait && rejoining.includes(host)) report(state, waitingForRejoin(host));
    else clear(state, waitingForRejoin(host));
  }
  return wait;
}

/** Reports the silent hosts and adds them to `hurried`. Undoes both for hosts that answer again. */
function noteSilence(state: RoundState, { surveys, silent }: Surveyed, hurried: Set<string>): void {
  for (const { host, unavailable } of silent) {
    hurried.add(host);
    report(state, peerSilent(host, unavailable));
  }
  for (const { host } of surveys) {
    if (hurried.delete(host)) clear(state, peerSilent(host, ''));
  }
}

/**
 * Asks the failed hosts that are not members what they run. Such a host may have booted without starting its
 * cluster engine, and an admin may have started its VMs there, which no member would know.
 */
export async function surveyBooted(state: RoundState): Promise<HostSurvey[]> {
  const { world, losses, back, joinedAt } = state;
  if (world.clock.elapsed() - joinedAt < bootMs) return [];
  const homes = [...losses.keys()].filter((home) => isAway(state, home) && !back.includes(home));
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
 * that still respond. A fencing that is in doubt is accepted only for hosts on which none of `vms` runs, may
 * start or is planned.
 */
export async function lookForAbsent(state: RoundState, vms: readonly RoundVm[]): Promise<Absent> {
  const { losses, members, back, absent, world } = state;
  const inDoubt = hostsInDoubt(vms, new Set(members));
  const hosts = new Set([...absent, ...inDoubt]);
  // The failed homes are already confirmed to run nothing; otherwise their VMs would not be in the round.
  const homes = [...losses.keys()].filter((home) => isAway(state, home) && !back.includes(home));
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

/** Everything that decides where VMs are placed. */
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

/** Places those VMs of `examined` that need a host, and writes the plan to the journal of each home. */
async function placeAll(state: RoundState, examined: readonly RoundVm[], surveyed: Surveyed): Promise<void> {
  const { world, notes } = state;
  const due = examined.filter(({ phase }) => phase === 'to-plan');
  // VMs added to the round after the hosts were asked are not placed by those answers.
  const known = state.vms.filter((vm) => vm.phase !== 'to-plan' || due.includes(vm));
  const isFirstPlan = state.plannedAt === undefined;
  // The first plan has already waited for hosts that are starting their own VMs. Later plans avoid these
  // hosts.
  const { placed, plan } = place(
    known,
    placeView(state, isFirstPlan ? surveyed : excludingRejoining(surveyed)),
  );
  state.plannedAt ??= Math.floor(world.clock.now());
  if (isFirstPlan && plan !== undefined) state.plan = plan;
  const byUuid = new Map(due.map((vm) => [vm.uuid, vm]));
  const changes = placed.flatMap((one) => {
    const vm = byUuid.get(one.uuid);
    return vm === undefined ? [] : [{ vm, one }];
  });
  for (const { vm, one } of changes) applyPlacement(world.log, vm, one, world.clock.elapsed());
  await Promise.all([...state.losses.keys()].map((home) => journalPlanOf(home)));

  async function journalPlanOf(home: string): Promise<void> {
    const ofHome = changes.filter(({ vm }) => vm.homes.includes(home));
    if (ofHome.length === 0 && !isFirstPlan) return;
    await notes.write([home], {
      what: 'planned',
      vms: ofHome.map(({ vm, one }) =>
        one.outcome === 'start'
          ? { uuid: vm.uuid, name: vm.name, host: one.host, position: one.position }
          : { uuid: vm.uuid, name: vm.name, host: null },
      ),
    });
  }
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
