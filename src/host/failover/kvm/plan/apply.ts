import type { Surveyed } from '../../../cluster/survey/survey.ts';
import type { Log } from '../../../host.ts';
import { tryLater } from '../model/again.ts';
import { setPhase } from '../model/phase.ts';
import { explain, type RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { mayRunOn } from '../model/why.ts';
import { check, type Verdict } from './check.ts';

/** How often to check a VM when it is not known whether it runs. */
const recheckMs = 5000;

/**
 * Leaves alone each planned VM that the survey shows on a host, as after an admin has started it by hand. Any
 * survey renews the permission to start all planned VMs, so call this after each, whichever VMs it was for.
 */
export async function sparePlannedThatRun(state: RoundState, surveyed: Surveyed): Promise<void> {
  const running = new Set(surveyed.surveys.flatMap((one) => one.running.map(({ uuid }) => uuid)));
  for (const vm of state.vms) {
    // If an earlier owner has asked for this start, asking that host again returns its result.
    const isAsked = vm.attempts.some(({ outcome }) => outcome === undefined);
    if (vm.phase === 'planned' && !isAsked && running.has(vm.uuid))
      // The VM is seen running, so it does not matter which hosts are confirmed to run nothing.
      await apply(state, vm, surveyed, new Set());
  }
}

/**
 * Brings a VM of the round in line with what a survey shows about it (see `check`): changes its phase, and
 * journals what was found. `empty` has the hosts that are confirmed to run nothing.
 */
export async function apply(
  state: RoundState,
  vm: RoundVm,
  surveyed: Surveyed,
  empty: ReadonlySet<string>,
): Promise<void> {
  const { world, notes } = state;
  const { uuid, homes } = vm;
  const now = world.clock.now();
  const elapsed = world.clock.elapsed();
  const self = { host: world.self, job: state.atHome ? 'rejoin' : 'failover' } as const;
  vm.definedOn = surveyed.surveys
    .filter(({ defined }) => defined?.includes(uuid) === true)
    .map((one) => one.host);
  const verdict = (await onlyOutdatedRuns(state, vm, surveyed)) ?? check(vm, surveyed, empty, elapsed, self);
  const openStart = vm.attempts.find(({ outcome }) => outcome === undefined);
  const startMs = state.policy.failover.startTimeoutS * 1000;
  switch (verdict.kind) {
    case 'runs': {
      const { host, ours } = verdict;
      let runsSince = now;
      if (ours) {
        const attempt = vm.attempts.findLast((one) => one.host === host && one.outcome !== 'failed');
        if (attempt?.outcome === 'running') runsSince = attempt.endedAt ?? now;
        else if (attempt !== undefined) {
          Object.assign(attempt, { outcome: 'running', endedAt: Math.floor(now) });
        }
      } else {
        const there = surveyed.surveys
          .find((one) => one.host === host)
          ?.running.find((one) => one.uuid === uuid);
        const found = there?.paused === true ? `It is paused on ${host}` : `It ran on ${host} already`;
        explain(vm, `${found} and was left alone.`);
      }
      closeOpen(vm, now, host);
      setPhase(world.log, vm, ours ? 'running' : 'elsewhere', `found running on ${host}`);
      vm.host = host;
      vm.runningAt ??= now;
      // If an earlier owner started the VM, the next tier has been waiting since then, so that time counts.
      // It is kept from being negative, because the clock may have been set back.
      vm.upSince = elapsed - Math.max(0, now - runsSince);
      delete vm.check;
      delete vm.mayComeUpOn;
      delete vm.retry;
      delete vm.lock;
      delete vm.migratingTo;
      await notes.write(homes, { what: ours ? 'started' : 'elsewhere', uuid, host });
      return;
    }
    case 'shut-down':
      setPhase(world.log, vm, 'shut-down', `its owner shut it down on ${verdict.host}`);
      explain(vm, `Its owner shut it down on ${verdict.host}.`);
      delete vm.check;
      delete vm.retry;
      await notes.write(homes, { what: 'elsewhere', uuid, host: verdict.host });
      return;
    case 'coming-up':
      // The VM is launched on the same host again. That host then waits for the start in progress, and
      // returns its result.
      setPhase(world.log, vm, 'planned', `its start on ${verdict.host} is still in progress`);
      vm.host = verdict.host;
      // Position 0 puts the VM before the others of its tier.
      vm.position ??= 0;
      return;
    case 'free': {
      if (vm.phase !== 'to-check') {
        // A start that may still succeed need not show in its host's survey. So the VM stays down here,
        // unless that host is confirmed to run nothing.
        const { mayComeUpOn } = vm;
        if (mayComeUpOn === undefined) return;
        if (!empty.has(mayComeUpOn)) {
          if (vm.phase !== 'down') tryLater(vm, elapsed);
          setPhase(world.log, vm, 'down', `it may still come up on ${mayComeUpOn}`);
          return;
        }
        delete vm.mayComeUpOn;
        delete vm.migratingTo;
        setPhase(world.log, vm, 'to-plan', `${mayComeUpOn} is confirmed to run nothing`);
        return;
      }
      const { host } = vm;
      closeOpen(vm, now, undefined, verdict.reason);
      if (host !== undefined) await notes.write(homes, { what: 'lost', uuid, host, reason: verdict.reason });
      free(world.log, vm, verdict.reason);
      if (openStart !== undefined) explain(vm, `${verdict.reason} It is planned again.`);
      return;
    }
    case 'announced': {
      if (vm.phase === 'down') return;
      if (vm.phase !== 'to-check') {
        setPhase(world.log, vm, 'to-check', verdict.reason);
        vm.host = verdict.host;
        delete vm.hasRun;
        // We have asked for no start, so the first survey without the VM and its announcement frees it.
        vm.check = { since: elapsed, patientMs: 0 };
      }
      // If a host was asked to start the VM before, we keep watching that host: the VM may still come up
      // there.
      const host = vm.host ?? verdict.host;
      await wait(state, vm, { host, reason: verdict.reason }, { next: verdict.next, giveUpMs: startMs });
      return;
    }
    case 'uncertain': {
      if (vm.phase === 'down') return;
      // `check.patientMs` is 0 unless a request to start the VM may still be on its way.
      const mayHaveJustAsked = (vm.check?.patientMs ?? 0) !== 0;
      // A retry does not wait again. An earlier try has waited for this VM already, and other owners need the
      // cluster lock, which we would hold meanwhile.
      const isRetry = vm.retry !== undefined && !mayHaveJustAsked;
      const givesUpAtOnce = vm.phase !== 'to-check' || isRetry;
      const giveUpMs = givesUpAtOnce ? 0 : (verdict.patientMs ?? startMs);
      await wait(state, vm, verdict, { next: recheckMs, giveUpMs });
    }
  }
}

/**
 * Returns `uncertain` if the VM runs, but only as outdated copies. An outdated copy is not the VM, so the VM
 * must not be handed over to its host. But no second copy may start beside it either.
 */
async function onlyOutdatedRuns(
  { world }: RoundState,
  { uuid }: RoundVm,
  { surveys }: Surveyed,
): Promise<Verdict | undefined> {
  const whereItRuns = surveys.filter((survey) => survey.running.some((vm) => vm.uuid === uuid));
  for (const { copyMarks, defined, running: vms } of whereItRuns) {
    // A start or a move that is under way may be about to replace the definition there.
    const runsSteadily = vms.some((vm) => vm.uuid === uuid && !vm.starting && vm.paused !== true);
    // The mark in the host's definition of the VM says which copy it is.
    const isCopyKnown = copyMarks !== undefined && defined?.includes(uuid) === true;
    if (!runsSteadily || !isCopyKnown) return undefined;
    if (!(await world.isOutdated(uuid, copyMarks[uuid]))) return undefined;
  }
  // With `patientMs` 0, the VM is left down at once, without further checks.
  const host = whereItRuns[0]?.host;
  return host === undefined
    ? undefined
    : { kind: 'uncertain', host, reason: `An outdated copy of it runs on ${host}.`, patientMs: 0 };
}

/**
 * Schedules the next check of the VM in `next` milliseconds. Once it has been checked for `giveUpMs`, the
 * round gives up for now: the VM stays down, because it may come up on `host`, and is tried again later.
 */
async function wait(
  { world, notes, members, mute }: RoundState,
  vm: RoundVm,
  { host, reason }: { host: string; reason: string },
  { next, giveUpMs }: { next: number; giveUpMs: number },
): Promise<void> {
  const elapsed = world.clock.elapsed();
  vm.check ??= { since: elapsed, patientMs: 0 };
  vm.check.next = elapsed + next;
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
 * Gives the outcome `unknown` to all starts of the VM that have none yet, except those on the host `but`. How
 * they ended will never be known.
 */
export function closeOpen(vm: RoundVm, now: number, but: string | undefined, reason?: string): void {
  for (const attempt of vm.attempts) {
    if (attempt.outcome !== undefined || attempt.host === but) continue;
    Object.assign(attempt, {
      outcome: 'unknown',
      endedAt: Math.floor(now),
      ...(reason === undefined ? {} : { reason }),
    });
  }
}

/**
 * Withdraws the plan for a VM that is `planned` and has not been launched. If an earlier owner had asked the
 * planned host to start it, a survey must first find out what became of that start.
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
