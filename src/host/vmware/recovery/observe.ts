import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import { minuteMs } from '../../../util/units.ts';
import { isProbeVm } from '../hosts/ownThings.ts';
import { afterEnd } from './crashes.ts';
import {
  close,
  type Down,
  endAttempt,
  entryOf,
  type Facts,
  factsOf,
  type HostEntry,
  type Ledger,
  lineOf,
  markStale,
  noteFailure,
} from './ledger.ts';
import {
  entryIn,
  hasLostLock,
  hasStorage,
  hostsRunning,
  isMoving,
  kvmTurn,
  runsWell,
  type Scene,
  type Sight,
} from './scene.ts';

type Fallen = Facts & Pick<Down, 'ignoresMark' | 'held' | 'crashed' | 'nextTry'>;

/** The time of a boot shifts a little with the host's clock. */
const sameBootMs = 30_000;

/** Brings the ledger up to date with what the hosts say, or no longer say. Changes nothing else. */
export function observe(ledger: Ledger, scene: Scene): void {
  const { sights, now } = scene;
  const isProtected = (name: string): boolean => sights.get(name)?.known.protected === true;
  for (const vm of ledger.down)
    if (!isProtected(vm.from))
      close(ledger, vm, now, {
        outcome: 'stays-down',
        reasons: [`Failover was switched off for ${vm.from}.`],
      });
  ledger.hosts = ledger.hosts.filter(({ name }) => isProtected(name));
  ledger.stale = ledger.stale.filter(({ host }) => sights.has(host));
  ledger.stopping = ledger.stopping.filter(({ until }) => until > now);
  for (const vm of ledger.down) settle(ledger, scene, vm);
  for (const [name, sight] of sights) if (isProtected(name)) follow(ledger, scene, sight);
  settleEnded(ledger, scene);
}

function settleEnded(ledger: Ledger, scene: Scene): void {
  for (const ended of ledger.ended.splice(0)) {
    const { host, vm, mark } = ended;
    const entry = entryOf(ledger, host);
    if (entry === undefined || !isFree(ledger, scene, vm) || isWanted(ledger, vm.vmx)) continue;
    if (mark === undefined) ledger.ended.push(ended);
    else open(ledger, scene, entry, 'end', [{ ...vm, ...afterEnd(ledger, scene, ended) }]);
  }
}

const isWanted = ({ hosts }: Ledger, vmx: string): boolean =>
  hosts.some(({ wanted }) => wanted.some((vm) => vm.vmx === vmx));

function follow(ledger: Ledger, scene: Scene, sight: Sight): void {
  const { known, state, live } = sight;
  if (state === undefined) return;
  let entry = entryOf(ledger, known.name);
  if (entry === undefined) {
    entry = { name: known.name, bootedAt: state.bootedAt, wanted: [] };
    ledger.hosts.push(entry);
    // Without a run record, the last state counts.
    if (live === undefined) noteRunning(ledger, scene, sight, entry, state);
  }
  if (live !== undefined || sight.showsLife) entry.off = undefined;
  if (live !== undefined) {
    entry.lostAt = undefined;
    noteRunning(ledger, scene, sight, entry, live);
  } else if (sight.isQuiet && (known.stopped === undefined || entry.off !== undefined)) {
    entry.lostAt ??= scene.now;
    const fallen = entry.wanted.splice(0).filter((vm) => isFree(ledger, scene, vm));
    open(ledger, scene, entry, 'failover', fallen);
  }
}

const isFree = (ledger: Ledger, scene: Scene, vm: Pick<Facts, 'uuid' | 'vmx'>): boolean =>
  !isMoving(scene, vm) &&
  !ledger.stopping.some(({ uuid }) => uuid === vm.uuid) &&
  !ledger.down.some(({ vmx }) => vmx === vm.vmx);

function noteRunning(ledger: Ledger, scene: Scene, sight: Sight, entry: HostEntry, state: VmwareState): void {
  const hasBooted = Math.abs(state.bootedAt - entry.bootedAt) > sameBootMs;
  if (hasBooted) entry.bootedAt = state.bootedAt;
  const before = new Map(entry.wanted.map((vm) => [vm.vmx, vm]));
  const fallen: Fallen[] = [];
  const facts = (vm: VmwareVm): Facts => {
    const isUnlocked =
      sight.unlocked.get(vm.vmx) ??
      (before.get(vm.vmx) ?? ledger.stale.find((each) => each.vm.vmx === vm.vmx)?.vm)?.needs?.unlocked;
    const needs = needsOf(state, vm);
    if (isUnlocked === true) needs.unlocked = true;
    return Object.assign(factsOf(vm), { needs });
  };
  entry.wanted = [];
  for (const vm of state.vms) {
    const was = before.get(vm.vmx);
    const isOurs = !isProbeVm(vm) && isFree(ledger, scene, was ?? vm);
    if (vm.valid && vm.power === 'off')
      ledger.stopping = ledger.stopping.filter(({ uuid }) => uuid !== vm.uuid);
    if (!isOurs) continue;
    if (runsWell(state, vm)) entry.wanted.push(facts(vm));
    else if (was === undefined) {
      if (hasBooted && startsAtBoot(ledger, entry, state, vm))
        fallen.push({ ...facts(vm), ignoresMark: true });
    } else if (hasBooted) fallen.push(was);
    else if (hasLostLock(vm)) fallen.push({ ...was, ignoresMark: true });
    else if (!hasStorage(state, vm)) {
      if (hostsRunning(scene, vm.vmx).length > 0) fallen.push(was);
      else entry.wanted.push({ ...was, cutOff: true });
    } else if (vm.valid && (vm.power === 'on' || vm.question !== undefined)) entry.wanted.push(was);
    else if (!vm.valid || was.cutOff === true) fallen.push(was);
    else if (vm.power === 'off') ledger.ended.push({ host: entry.name, vm: factsOf(was), at: scene.now });
  }
  open(ledger, scene, entry, 'rejoin', fallen);
}

/** In place of ESXi's autostart. */
const startsAtBoot = (
  ledger: Ledger,
  { name }: HostEntry,
  state: VmwareState,
  { vmx, valid }: VmwareVm,
): boolean =>
  valid &&
  !state.maintenance &&
  ledger.autostart.includes(vmx) &&
  !ledger.stale.some(({ host, vm }) => host === name && vm.vmx === vmx) &&
  !isWanted(ledger, vmx);

function open(
  ledger: Ledger,
  scene: Scene,
  entry: HostEntry,
  cause: 'failover' | 'rejoin' | 'end',
  fallen: readonly Fallen[],
): void {
  if (fallen.length === 0) return;
  const { now, policy, self, clusterId } = scene;
  const [incident, from] = [scene.newId(), entry.name];
  const vms = restartOrder(policy, fallen).map(({ vm, tier }) => {
    const id = ledger.down.some((each) => each.id === vm.uuid) ? `${vm.uuid} ${vm.vmx}` : vm.uuid;
    const { ignoresMark, held, crashed, nextTry } = vm;
    ledger.down.push({
      ...factsOf(vm),
      ...{ ignoresMark, held, crashed, nextTry },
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
  ledger.incidents.push({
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
function settle(ledger: Ledger, scene: Scene, vm: Down): void {
  const { now, sights } = scene;
  const move = scene.moves.find(({ uuid }) => uuid === vm.uuid);
  if (move?.failover === true && isMoving(scene, vm)) vm.toKvm = true;
  if (vm.toKvm === true) return settleOnKvm(ledger, scene, vm, move);
  if (move !== undefined && isMoving(scene, vm)) {
    if (move.phase === 'starting') return;
    const isThere = move.phase === 'moved' && move.error === undefined;
    const reasons = [
      ...lineOf(ledger, vm).reasons,
      move.error?.message ?? 'It is in the list of moves to KVM.',
    ];
    close(
      ledger,
      vm,
      now,
      isThere ? { outcome: 'running', host: move.to, reasons } : { outcome: 'stays-down', reasons },
    );
    return;
  }
  // A VM may count as on while its start still waits for locks.
  const host = hostsRunning(scene, vm.vmx).find((name) => name !== vm.target || !scene.busy.has(vm.vmx));
  if (host !== undefined) {
    close(ledger, vm, now, {
      outcome: host === vm.target ? 'running' : 'running-elsewhere',
      host,
      reasons: vm.crashed === true ? ['It had crashed.'] : [],
    });
    if (host === vm.from) return;
    markStale(ledger, vm.from, vm);
    if (entryIn(sights.get(vm.from)?.state, vm.vmx)?.autostart === true && !ledger.autostart.includes(vm.vmx))
      ledger.autostart.push(vm.vmx);
  } else if (vm.target !== undefined && sights.get(vm.target)?.isQuiet !== false) {
    // It may run there, so that host counts like the one that failed.
    endAttempt(lineOf(ledger, vm), 'unknown', now, `${vm.target} has fallen silent.`);
    if (vm.target !== vm.from) markStale(ledger, vm.target, vm);
    [vm.target, vm.nextTry] = [undefined, undefined];
  } else if (vm.held !== undefined) {
    const live = sights.get(vm.from)?.live;
    if (live !== undefined && entryIn(live, vm.vmx) === undefined)
      close(ledger, vm, now, { outcome: 'not-wanted', reasons: [`It was removed from ${vm.from}.`] });
  }
}

/** It stays among the VMs that are down until it runs on KVM. After a start that has failed there, any host may get it. */
function settleOnKvm(ledger: Ledger, scene: Scene, vm: Down, move: KvmMove | undefined): void {
  const { now, busy, runningOnKvm } = scene;
  const line = lineOf(ledger, vm);
  const staysDown = (cause: string, remedy?: string): void =>
    void Object.assign(line, { outcome: 'stays-down', why: { cause, remedy }, reasons: [cause] });
  if (move?.failover !== true) {
    // The list of moves may be older than its entry.
    if (!busy.has(kvmTurn) && (vm.nextTry ?? 0) <= now) vm.toKvm = undefined;
    return;
  }
  const { to, phase, error, stuck, notes = [] } = move;
  const reason = `${error?.message ?? ''} ${error?.cause ?? ''}`.trim();
  if (phase === 'moved') {
    markStale(ledger, vm.from, vm, true);
    const host = error === undefined ? to : runningOnKvm.get(vm.uuid);
    if (host !== undefined) close(ledger, vm, now, { outcome: 'running', host, reasons: notes });
    else staysDown(`It is on ${to}, but has not started. ${reason}`, 'Start it there.');
  } else if (phase === 'failed') {
    endAttempt(line, 'failed', now, reason);
    noteFailure(vm, to, reason, now);
    staysDown(`It has not started on ${to}. ${reason}`, error?.remedy);
    [vm.toKvm, vm.nextTry] = [undefined, undefined];
  } else if (phase !== 'starting' && error === undefined)
    close(ledger, vm, now, { outcome: 'stays-down', reasons: ['An admin has sent it back from KVM.'] });
  else if (stuck !== undefined) staysDown(stuck.message, stuck.remedy);
}
