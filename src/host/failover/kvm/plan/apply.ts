import type { Surveyed } from '../../../cluster/survey/survey.ts';
import type { Log } from '../../../host.ts';
import { tryLater } from '../model/again.ts';
import { setPhase } from '../model/phase.ts';
import { explain, type RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { mayRunOn } from '../model/why.ts';
import { check, type Verdict } from './check.ts';

/*
 * This file acts on what a survey shows about the VMs of a round. `apply` gets a verdict from check.ts and
 * passes it to one function per kind of verdict, which changes the VM's phase and writes the journal. The
 * last three functions are also used by the round itself, when a host is lost or a plan is withdrawn.
 */

/** How often to check a VM when it is not known whether it runs. */
const recheckMs = 5000;

type VerdictOf<Kind extends Verdict['kind']> = Extract<Verdict, { kind: Kind }>;

/** The time at which the handling of one VM began. */
interface Moment {
  /** Unix milliseconds. */
  now: number;
  /** Monotonic time. */
  elapsed: number;
}

/**
 * Keeps the round from starting a planned VM that the survey shows on a host, e.g. because an admin has
 * started it by hand. Call this after every survey, whichever VMs the survey was made for: a recent survey
 * permits the start of all planned VMs.
 */
export async function sparePlannedThatRun(state: RoundState, surveyed: Surveyed): Promise<void> {
  const running = new Set(surveyed.surveys.flatMap((one) => one.running.map(({ uuid }) => uuid)));
  for (const vm of state.vms) {
    // A VM whose start an earlier owner has requested stays planned: asking its host again returns the
    // result.
    if (vm.phase !== 'planned' || hasOpenStart(vm) || !running.has(vm.uuid)) continue;
    // The VM is seen running, so it does not matter which hosts are confirmed to run nothing.
    await apply(state, vm, surveyed, new Set());
  }
}

const hasOpenStart = ({ attempts }: RoundVm): boolean =>
  attempts.some(({ outcome }) => outcome === undefined);

/**
 * Brings a VM of the round in line with what a survey shows about it: changes its phase, and journals what
 * was found. `emptyHosts` are confirmed to run nothing.
 */
export async function apply(
  state: RoundState,
  vm: RoundVm,
  surveyed: Surveyed,
  emptyHosts: ReadonlySet<string>,
): Promise<void> {
  const { world, notes } = state;
  const { uuid, homes } = vm;
  const moment = { now: world.clock.now(), elapsed: world.clock.elapsed() };
  const self = { host: world.self, job: state.atHome ? 'rejoin' : 'failover' } as const;
  vm.definedOn = surveyed.surveys
    .filter(({ defined }) => defined?.includes(uuid) === true)
    .map((one) => one.host);
  const verdict =
    (await judgeOutdatedCopies(state, vm, surveyed)) ?? check(vm, surveyed, emptyHosts, moment.elapsed, self);
  switch (verdict.kind) {
    case 'runs':
      markRunning(world.log, vm, verdict, surveyed, moment);
      await notes.write(homes, { what: verdict.ours ? 'started' : 'elsewhere', uuid, host: verdict.host });
      return;
    case 'shut-down':
      markShutDown(world.log, vm, verdict.host);
      await notes.write(homes, { what: 'elsewhere', uuid, host: verdict.host });
      return;
    case 'coming-up':
      planOnSameHost(world.log, vm, verdict.host);
      return;
    case 'free':
      if (vm.phase === 'to-check') await endSearch(state, vm, { homes, reason: verdict.reason }, moment);
      else freeIfStartIsRuledOut(world.log, vm, emptyHosts, moment);
      return;
    case 'announced':
      if (vm.phase !== 'down') await waitForOtherOwner(state, vm, verdict, moment);
      return;
    case 'uncertain':
      if (vm.phase !== 'down') await waitForCertainty(state, vm, verdict);
  }
}

/**
 * Returns `uncertain` if the VM runs, but only as outdated copies, and otherwise undefined. An outdated copy
 * is not the VM, so the VM must not be handed over to that copy's host. But no second copy may start beside
 * the outdated copy either.
 */
async function judgeOutdatedCopies(
  { world }: RoundState,
  { uuid }: RoundVm,
  { surveys }: Surveyed,
): Promise<Verdict | undefined> {
  const whereItRuns = surveys.filter((survey) => survey.running.some((vm) => vm.uuid === uuid));
  const host = whereItRuns[0]?.host;
  if (host === undefined) return undefined;
  // If any of the running copies may be the VM, this function gives no verdict.
  for (const { copyMarks, defined, running: vms } of whereItRuns) {
    // A start or a move that is under way may be about to replace the definition there.
    const runsSteadily = vms.some((vm) => vm.uuid === uuid && !vm.starting && vm.paused !== true);
    // The mark in the host's definition of the VM says which copy the host runs.
    const isCopyKnown = copyMarks !== undefined && defined?.includes(uuid) === true;
    if (!runsSteadily || !isCopyKnown) return undefined;
    if (!(await world.isOutdated(uuid, copyMarks[uuid]))) return undefined;
  }
  // With `patientMs` 0, the VM is left down at once, without further checks.
  return { kind: 'uncertain', host, reason: `An outdated copy of it runs on ${host}.`, patientMs: 0 };
}

/** Settles a VM that was found running, and forgets everything that it was waiting for. */
function markRunning(
  log: Log,
  vm: RoundVm,
  { host, ours }: VerdictOf<'runs'>,
  surveyed: Surveyed,
  { now, elapsed }: Moment,
): void {
  const runsSince = ours ? confirmStart(vm, host, now) : now;
  if (!ours) explainLeftAlone(vm, host, surveyed);
  closeOpenStarts(vm, now, { exceptOn: host });
  setPhase(log, vm, ours ? 'running' : 'elsewhere', `found running on ${host}`);
  vm.host = host;
  vm.runningAt ??= now;
  // If an earlier owner started the VM, the next tier has been waiting since then, so that time counts. The
  // difference would be negative if the clock was set back.
  vm.upSince = elapsed - Math.max(0, now - runsSince);
  delete vm.check;
  delete vm.mayComeUpOn;
  delete vm.retry;
  delete vm.lock;
  delete vm.migratingTo;
}

/**
 * Notes that this failover's start of the VM on `host` has succeeded, unless that is noted already. Returns
 * since when the VM is known to run, in Unix milliseconds.
 */
function confirmStart(vm: RoundVm, host: string, now: number): number {
  const attempt = vm.attempts.findLast((one) => one.host === host && one.outcome !== 'failed');
  if (attempt?.outcome === 'running') return attempt.endedAt ?? now;
  if (attempt !== undefined) Object.assign(attempt, { outcome: 'running', endedAt: Math.floor(now) });
  return now;
}

function explainLeftAlone(vm: RoundVm, host: string, { surveys }: Surveyed): void {
  const reported = surveys.find((one) => one.host === host)?.running.find(({ uuid }) => uuid === vm.uuid);
  const found = reported?.paused === true ? `It is paused on ${host}` : `It ran on ${host} already`;
  explain(vm, `${found} and was left alone.`);
}

function markShutDown(log: Log, vm: RoundVm, host: string): void {
  // In these two messages, the owner is the VM's user, not the host that carries out the failover.
  setPhase(log, vm, 'shut-down', `its owner shut it down on ${host}`);
  explain(vm, `Its owner shut it down on ${host}.`);
  delete vm.check;
  delete vm.retry;
}

/**
 * Has the VM launched again on the host where it is starting. That host then waits for the start in
 * progress, and returns its result.
 */
function planOnSameHost(log: Log, vm: RoundVm, host: string): void {
  setPhase(log, vm, 'planned', `its start on ${host} is still in progress`);
  vm.host = host;
  // Position 0 puts the VM before the others of its tier.
  vm.position ??= 0;
}

/** Frees a VM that was looked for on its host and is not there, and notes that in the journals of `homes`. */
async function endSearch(
  { world, notes }: RoundState,
  vm: RoundVm,
  { homes, reason }: { homes: readonly string[]; reason: string },
  { now }: Moment,
): Promise<void> {
  const { uuid, host } = vm;
  const hadOpenStart = hasOpenStart(vm);
  closeOpenStarts(vm, now, { reason });
  if (host !== undefined) await notes.write(homes, { what: 'lost', uuid, host, reason });
  free(world.log, vm, reason);
  if (hadOpenStart) explain(vm, `${reason} It is planned again.`);
}

/**
 * Handles a VM that no host shows, but whose earlier start may still succeed on the host `mayComeUpOn`. Such
 * a start need not show in a survey, so the VM stays down unless that host is confirmed to run nothing. A VM
 * without such a start is left as it is.
 */
function freeIfStartIsRuledOut(
  log: Log,
  vm: RoundVm,
  emptyHosts: ReadonlySet<string>,
  { elapsed }: Moment,
): void {
  const { mayComeUpOn } = vm;
  if (mayComeUpOn === undefined) return;
  if (!emptyHosts.has(mayComeUpOn)) {
    if (vm.phase !== 'down') tryLater(vm, elapsed);
    setPhase(log, vm, 'down', `it may still come up on ${mayComeUpOn}`);
    return;
  }
  delete vm.mayComeUpOn;
  delete vm.migratingTo;
  setPhase(log, vm, 'to-plan', `${mayComeUpOn} is confirmed to run nothing`);
}

/** Leaves the start to the other owner that has announced the VM, and watches what becomes of the VM. */
function waitForOtherOwner(
  state: RoundState,
  vm: RoundVm,
  { host: otherOwner, reason, next }: VerdictOf<'announced'>,
  { elapsed }: Moment,
): Promise<void> {
  if (vm.phase !== 'to-check') {
    setPhase(state.world.log, vm, 'to-check', reason);
    vm.host = otherOwner;
    delete vm.hasRun;
    // This round has asked for no start, so the VM is free as soon as a survey shows neither the VM nor the
    // announcement.
    vm.check = { since: elapsed, patientMs: 0 };
  }
  // If a host was asked to start the VM before, the round keeps watching that host: the VM may still come up
  // there.
  const host = vm.host ?? otherOwner;
  return checkAgainOrGiveUp(state, vm, { host, reason }, { nextMs: next, giveUpMs: startTimeoutMs(state) });
}

/** Keeps checking a VM of which it is not known whether it runs, if more checks can help. */
function waitForCertainty(state: RoundState, vm: RoundVm, verdict: VerdictOf<'uncertain'>): Promise<void> {
  // `check.patientMs` is 0 unless a request to start the VM may still be on its way.
  const mayHaveJustAsked = (vm.check?.patientMs ?? 0) !== 0;
  // A retry does not wait again. An earlier try has waited for this VM already, and other owners need the
  // cluster lock, which this round would hold meanwhile.
  const hasWaitedBefore = vm.retry !== undefined && !mayHaveJustAsked;
  const givesUpAtOnce = vm.phase !== 'to-check' || hasWaitedBefore;
  const giveUpMs = givesUpAtOnce ? 0 : (verdict.patientMs ?? startTimeoutMs(state));
  return checkAgainOrGiveUp(state, vm, verdict, { nextMs: recheckMs, giveUpMs });
}

const startTimeoutMs = ({ policy }: RoundState): number => policy.failover.startTimeoutS * 1000;

/**
 * Schedules the next check of the VM in `nextMs`. Once the VM has been checked for `giveUpMs`, the round
 * gives up for now: the VM stays down, because it may come up on `host`, and is tried again later.
 */
async function checkAgainOrGiveUp(
  { world, notes, members, mute }: RoundState,
  vm: RoundVm,
  { host, reason }: { host: string; reason: string },
  { nextMs, giveUpMs }: { nextMs: number; giveUpMs: number },
): Promise<void> {
  const elapsed = world.clock.elapsed();
  vm.check ??= { since: elapsed, patientMs: 0 };
  vm.check.next = elapsed + nextMs;
  if (elapsed - vm.check.since < giveUpMs) return;
  // A mute member answers neither calls nor questions through the engine.
  const isMute = members.includes(host) && mute.has(host);
  const until = isMute ? ` until ${host} answers or is fenced (vmcl fence ${host})` : '';
  explain(vm, reason, `So it is not started anywhere else${until}.`);
  vm.why = mayRunOn(host, reason);
  setPhase(world.log, vm, 'down', reason);
  vm.mayComeUpOn = host;
  tryLater(vm, elapsed);
  await notes.write(vm.homes, { what: 'down', uuid: vm.uuid, reason });
}

/**
 * Gives the outcome `unknown` to the starts of the VM that have no outcome yet, because their results will
 * never be known. Starts on the host `exceptOn` stay open.
 */
export function closeOpenStarts(
  vm: RoundVm,
  now: number,
  { exceptOn, reason }: { exceptOn?: string; reason?: string },
): void {
  for (const attempt of vm.attempts) {
    if (attempt.outcome !== undefined || attempt.host === exceptOn) continue;
    Object.assign(attempt, {
      outcome: 'unknown',
      endedAt: Math.floor(now),
      ...(reason === undefined ? {} : { reason }),
    });
  }
}

/**
 * Withdraws the plan for a VM that is `planned` and has not been launched. If an earlier owner had asked the
 * planned host to start it, a survey must first find out what became of that start. `check` is the
 * state with which that search begins.
 */
export function unplan(log: Log, vm: RoundVm, check: NonNullable<RoundVm['check']>): void {
  const isRequested = vm.attempts.some(({ host, outcome }) => host === vm.host && outcome === undefined);
  if (!isRequested) {
    free(log, vm, 'its plan is withdrawn');
    return;
  }
  setPhase(log, vm, 'to-check', `an earlier owner requested its start on ${vm.host}`);
  vm.check = { ...check };
}

/**
 * Marks a VM as running nowhere, so that it gets a host. A VM without a trusted definition is refused
 * instead.
 */
export function free(log: Log, vm: RoundVm, why: string): void {
  if (vm.host !== undefined) vm.lostFrom = vm.host;
  delete vm.host;
  delete vm.hasRun;
  delete vm.migratingTo;
  delete vm.check;
  delete vm.mayComeUpOn;
  if (vm.definition === undefined) {
    setPhase(log, vm, 'refused', 'it has no definition that can be trusted');
    explain(vm, 'There is no definition of it that can be trusted.');
    return;
  }
  setPhase(log, vm, 'to-plan', why);
}
