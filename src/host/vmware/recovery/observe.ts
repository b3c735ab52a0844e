import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import { minuteMs } from '../../../util/units.ts';
import { isProbeVm } from '../hosts/ownThings.ts';
import { afterEnd } from './crashes.ts';
import {
  entryIn,
  type HostStatus,
  hasLostLock,
  hasStorage,
  hostsRunning,
  isMoving,
  kvmTurn,
  type Observation,
  runsWell,
} from './observation.ts';
import {
  close,
  endAttempt,
  entryOf,
  type Facts,
  type FailoverState,
  factsOf,
  type HostEntry,
  markStale,
  noteFailure,
  type PendingVm,
  recordEntryOf,
} from './state.ts';

type LostVm = Facts & Pick<PendingVm, 'ignoresMark' | 'held' | 'crashed' | 'nextTry'>;

/** The time of a boot shifts a little with the host's clock. */
const sameBootMs = 30_000;

/** Brings the state up to date with what the hosts say, or no longer say. Changes nothing else. */
export function observe(failover: FailoverState, observation: Observation): void {
  const { statuses, now } = observation;
  const isProtected = (name: string): boolean => statuses.get(name)?.known.protected === true;
  for (const vm of failover.down)
    if (!isProtected(vm.from))
      close(failover, vm, now, {
        outcome: 'stays-down',
        reasons: [`Failover was switched off for ${vm.from}.`],
      });
  failover.hosts = failover.hosts.filter(({ name }) => isProtected(name));
  failover.unheard &&= failover.unheard.filter(
    (name) => isProtected(name) && statuses.get(name)?.live === undefined,
  );
  failover.stale = failover.stale.filter(({ host }) => statuses.has(host));
  failover.stopping = failover.stopping.filter(({ until }) => until > now);
  for (const vm of failover.down) settle(failover, observation, vm);
  for (const [name, status] of statuses) if (isProtected(name)) follow(failover, observation, status);
  settleEnded(failover, observation);
}

function settleEnded(failover: FailoverState, observation: Observation): void {
  for (const ended of failover.ended.splice(0)) {
    const { host, vm, mark } = ended;
    const entry = entryOf(failover, host);
    if (entry === undefined || !isFree(failover, observation, vm) || isWanted(failover, vm.vmx)) continue;
    if (mark === undefined) failover.ended.push(ended);
    else open(failover, observation, entry, 'end', [{ ...vm, ...afterEnd(failover, observation, ended) }]);
  }
}

const isWanted = ({ hosts }: FailoverState, vmx: string): boolean =>
  hosts.some(({ wanted }) => wanted.some((vm) => vm.vmx === vmx));

function follow(failover: FailoverState, observation: Observation, status: HostStatus): void {
  const { known, state, live } = status;
  if (state === undefined) return;
  let entry = entryOf(failover, known.name);
  if (entry === undefined) {
    entry = { name: known.name, bootedAt: state.bootedAt, wanted: [] };
    failover.hosts.push(entry);
    // Without a run record, the last state counts.
    if (live === undefined) noteRunning(failover, observation, status, entry, state);
  }
  if (live !== undefined || status.showsLife) entry.off = undefined;
  if (live !== undefined) {
    entry.lostAt = undefined;
    noteRunning(failover, observation, status, entry, live);
  } else if (status.isQuiet && (known.stopped === undefined || entry.off !== undefined)) {
    entry.lostAt ??= observation.now;
    const lost = entry.wanted.splice(0).filter((vm) => isFree(failover, observation, vm));
    open(failover, observation, entry, 'failover', lost);
  }
}

const isFree = (
  failover: FailoverState,
  observation: Observation,
  vm: Pick<Facts, 'uuid' | 'vmx'>,
): boolean =>
  !isMoving(observation, vm) &&
  !failover.stopping.some(({ uuid }) => uuid === vm.uuid) &&
  !failover.down.some(({ vmx }) => vmx === vm.vmx);

function noteRunning(
  failover: FailoverState,
  observation: Observation,
  status: HostStatus,
  entry: HostEntry,
  state: VmwareState,
): void {
  const hasBooted = Math.abs(state.bootedAt - entry.bootedAt) > sameBootMs;
  if (hasBooted) entry.bootedAt = state.bootedAt;
  const before = new Map(entry.wanted.map((vm) => [vm.vmx, vm]));
  const lost: LostVm[] = [];
  const facts = (vm: VmwareVm): Facts => {
    const isUnlocked =
      status.unlocked.get(vm.vmx) ??
      (before.get(vm.vmx) ?? failover.stale.find((each) => each.vm.vmx === vm.vmx)?.vm)?.needs?.unlocked;
    const needs = needsOf(state, vm);
    if (isUnlocked === true) needs.unlocked = true;
    return Object.assign(factsOf(vm), { needs });
  };
  entry.wanted = [];
  for (const vm of state.vms) {
    const was = before.get(vm.vmx);
    const isOurs = !isProbeVm(vm) && isFree(failover, observation, was ?? vm);
    if (vm.valid && vm.power === 'off')
      failover.stopping = failover.stopping.filter(({ uuid }) => uuid !== vm.uuid);
    if (!isOurs) continue;
    if (runsWell(state, vm)) entry.wanted.push(facts(vm));
    else if (was === undefined) {
      if (hasBooted && startsAtBoot(failover, entry, state, vm))
        lost.push({ ...facts(vm), ignoresMark: true });
    } else if (hasBooted) lost.push(was);
    else if (hasLostLock(vm)) lost.push({ ...was, ignoresMark: true });
    else if (!hasStorage(state, vm)) {
      if (hostsRunning(observation, vm.vmx).length > 0) lost.push(was);
      else entry.wanted.push({ ...was, cutOff: true });
    } else if (vm.valid && (vm.power === 'on' || vm.question !== undefined)) entry.wanted.push(was);
    else if (!vm.valid || was.cutOff === true) lost.push(was);
    else if (vm.power === 'off')
      failover.ended.push({ host: entry.name, vm: factsOf(was), at: observation.now });
  }
  open(failover, observation, entry, 'rejoin', lost);
}

/** In place of ESXi's autostart. */
const startsAtBoot = (
  failover: FailoverState,
  { name }: HostEntry,
  state: VmwareState,
  { vmx, valid }: VmwareVm,
): boolean =>
  valid &&
  !state.maintenance &&
  failover.autostart.includes(vmx) &&
  !failover.stale.some(({ host, vm }) => host === name && vm.vmx === vmx) &&
  !isWanted(failover, vmx);

function open(
  failover: FailoverState,
  observation: Observation,
  entry: HostEntry,
  cause: 'failover' | 'rejoin' | 'end',
  lost: readonly LostVm[],
): void {
  if (lost.length === 0) return;
  const { now, policy, self, clusterId } = observation;
  const [incident, from] = [observation.newId(), entry.name];
  const vms = restartOrder(policy, lost).map(({ vm, tier }) => {
    const id = failover.down.some((each) => each.id === vm.uuid) ? `${vm.uuid} ${vm.vmx}` : vm.uuid;
    const { ignoresMark, held, crashed, nextTry } = vm;
    failover.down.push({
      ...factsOf(vm),
      ignoresMark,
      held,
      crashed,
      nextTry,
      id,
      from,
      incident,
      since: now,
      failedOn: [],
    });
    const tierName = policy.tiers[tier]?.name ?? '';
    const why = { cause: 'It has crashed again, so its next start waits.', until: nextTry };
    return {
      uuid: id,
      name: vm.name,
      home: from,
      tier,
      tierName,
      attempts: [],
      outcome: 'pending' as const,
      reasons: [],
      handedOver: false,
      ...(nextTry === undefined
        ? {}
        : { outcome: 'stays-down' as const, why, reasons: [why.cause], nextTry }),
    };
  });
  const drill = entry.drill !== undefined && now - entry.drill.at < 30 * minuteMs ? entry.drill : undefined;
  entry.drill = undefined;
  const times = { detected: entry.lostAt, begun: now };
  const kind = cause === 'failover' ? cause : 'rejoin';
  const how = kind === 'rejoin' ? 'it is back' : "not responding; VMware's locks guard its disks";
  const fencing = cause === 'end' ? {} : { [from]: how };
  const owners = [{ host: self, from: now }];
  failover.incidents.push({
    record: {
      format: 1,
      id: incident,
      clusterId,
      kind,
      failed: [from],
      owners,
      times,
      fencing,
      vms,
      drill,
      ofVmware: true,
      findings: [],
    },
  });
}

/** Only what a host shows ends a failover of a VM: the result of a call may be lost. */
function settle(failover: FailoverState, observation: Observation, vm: PendingVm): void {
  const { now, statuses } = observation;
  const move = observation.moves.find(({ uuid }) => uuid === vm.uuid);
  if (move?.failover === true && isMoving(observation, vm)) vm.toKvm = true;
  if (vm.toKvm === true) return settleOnKvm(failover, observation, vm, move);
  if (move !== undefined && isMoving(observation, vm)) {
    if (move.phase === 'starting') return;
    const isThere = move.phase === 'moved' && move.error === undefined;
    const reasons = [
      ...recordEntryOf(failover, vm).reasons,
      move.error?.message ?? 'It is in the list of moves to KVM.',
    ];
    close(
      failover,
      vm,
      now,
      isThere ? { outcome: 'running', host: move.to, reasons } : { outcome: 'stays-down', reasons },
    );
    return;
  }
  // A VM may count as on while its start still waits for locks.
  const host = hostsRunning(observation, vm.vmx).find(
    (name) => name !== vm.target || !observation.busy.has(vm.vmx),
  );
  if (host !== undefined) {
    close(failover, vm, now, {
      outcome: host === vm.target ? 'running' : 'running-elsewhere',
      host,
      reasons: vm.crashed === true ? ['It had crashed.'] : [],
    });
    if (host === vm.from) return;
    markStale(failover, vm.from, vm);
    if (
      entryIn(statuses.get(vm.from)?.state, vm.vmx)?.autostart === true &&
      !failover.autostart.includes(vm.vmx)
    )
      failover.autostart.push(vm.vmx);
  } else if (vm.target !== undefined && statuses.get(vm.target)?.isQuiet !== false) {
    // It may run there, so that host counts like the one that failed.
    endAttempt(recordEntryOf(failover, vm), 'unknown', now, `${vm.target} has lost silent.`);
    if (vm.target !== vm.from) markStale(failover, vm.target, vm);
    [vm.target, vm.nextTry] = [undefined, undefined];
  } else if (vm.held !== undefined) {
    const live = statuses.get(vm.from)?.live;
    if (live !== undefined && entryIn(live, vm.vmx) === undefined)
      close(failover, vm, now, { outcome: 'not-wanted', reasons: [`It was removed from ${vm.from}.`] });
  }
}

/** It stays among the VMs that are down until it runs on KVM. After a start that has failed there, any host may get it. */
function settleOnKvm(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
  move: KvmMove | undefined,
): void {
  const { now, busy, runningOnKvm } = observation;
  const recorded = recordEntryOf(failover, vm);
  const staysDown = (cause: string, remedy?: string): void =>
    void Object.assign(recorded, { outcome: 'stays-down', why: { cause, remedy }, reasons: [cause] });
  if (move?.failover !== true) {
    // The list of moves may be older than its entry.
    if (!busy.has(kvmTurn) && (vm.nextTry ?? 0) <= now) vm.toKvm = undefined;
    return;
  }
  const { to, phase, error, stuck, notes = [] } = move;
  const reason = `${error?.message ?? ''} ${error?.cause ?? ''}`.trim();
  if (phase === 'moved') {
    markStale(failover, vm.from, vm, true);
    const host = error === undefined ? to : runningOnKvm.get(vm.uuid);
    if (host !== undefined) close(failover, vm, now, { outcome: 'running', host, reasons: notes });
    else staysDown(`It is on ${to}, but has not started. ${reason}`, 'Start it there.');
  } else if (phase === 'failed') {
    endAttempt(recorded, 'failed', now, reason);
    noteFailure(vm, to, reason, now);
    staysDown(`It has not started on ${to}. ${reason}`, error?.remedy);
    [vm.toKvm, vm.nextTry] = [undefined, undefined];
  } else if (phase !== 'starting' && error === undefined)
    close(failover, vm, now, { outcome: 'stays-down', reasons: ['An admin has sent it back from KVM.'] });
  else if (stuck !== undefined) staysDown(stuck.message, stuck.remedy);
}
