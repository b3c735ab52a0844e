import pMap from 'p-map';
import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import type { HostCallParams } from '../../contract/host-api/hostProtocol.ts';
import { isInTransit, isOnKvm } from '../../contract/host-api/kvmMove.ts';
import type { VmwareAction } from '../../contract/host-api/vmwareCalls.ts';
import { type VmwareHostView, type VmwareVmView } from '../../contract/host-api/vmwareSection.ts';
import { limits } from '../../contract/limits.ts';
import type { VmResult } from '../../contract/vm/vmPower.ts';
import type { VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { editVmx } from '../../vmware/vmx.ts';
import { noteEvent } from '../cluster/history/note.ts';
import { readSiteStop } from '../cluster/run-files/siteStop.ts';
import { noteVmStops, stopOf } from '../cluster/run-files/stopTimes.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { keptVms } from '../cluster/vmware-access/keptVms.ts';
import { lockOf } from '../cluster/vmware-access/ownThings.ts';
import { type Reached, vmIn, withHost } from '../cluster/vmware-access/reach.ts';
import { dropRestarts, recordRestart } from '../cluster/vmware-access/restarts.ts';
import { knownHost, kvmMoves, vmwareSettings } from '../cluster/vmware-access/settings.ts';
import { mustBeTheVm, startOnVmware } from '../copies/gate.ts';
import { locateCopies } from '../copies/locate.ts';
import { mustHaveNoOrder } from '../copies/order.ts';
import type { Host } from '../host.ts';
import { beforeBackups, disksInUse, disksLock, goingFirst } from '../replicas/locks.ts';
import { getsPasses } from '../replicas/settings.ts';
import { vmwareCopyId, vmxOfCopy } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { giveCommand } from './failover/commands.ts';
import { becomesOff, restart, restartLockOf, shutdownMs } from './power.ts';

const doneWords: Record<VmwareAction, string> = {
  start: 'Started',
  'shut-down': 'Shut down',
  'force-off': 'Forced off',
  'track-changes': 'Switched changed block tracking on',
};

/** Carries out an admin's action on VMs of one VMware host. Skips VMs that are already in that state. */
export async function actOnVmware(
  host: Host,
  { host: name, uuids, action, by }: HostCallParams<'vmware.act'>,
): Promise<VmResult[]> {
  const done: string[] = [];
  const stops = action === 'shut-down' || action === 'force-off';
  const { protected: isProtected } = knownHost(await vmwareSettings.read(host.engine), name);
  // The keeper could no longer save that the VM should run.
  if (action === 'start' && (await readSiteStop(host))?.isOrdered === true)
    throw new MinimeError({
      kind: 'conflict',
      message: 'The site is shutting down, so no VM is started.',
      remedy: 'Start it when the site is on again.',
    });
  // Wishes go by UUID, and to stop an outdated copy says nothing about the VM.
  const views = (await readVmwareStatus(host)).keeper?.hosts ?? [];
  const listed = views.find((each) => each.name === name)?.state?.vms ?? [];
  const twins = twinsOf(
    listed.filter(({ uuid }) => uuids.includes(uuid)),
    views,
  );
  const current = uuids.filter((uuid) => {
    const copies = listed.filter((vm) => vm.uuid === uuid);
    return copies.length === 0 || copies.some(({ outdated }) => outdated !== true);
  });
  if (isProtected && action === 'start')
    await giveCommand(host, { kind: 'try-again', uuids: current, twins });
  const results = await withHost(host, name, async (reached) => {
    const state = await reached.vmware.state();
    // Before the command, so that no other host starts them if this one dies a second later. One that is dead keeps its failover.
    if (stops) await dropRestarts(host, current, ({ vmx }) => twins.includes(vmx));
    if (isProtected && stops) await giveCommand(host, { kind: 'leave-off', uuids: current, twins });
    const record = await knownCopies(host);
    const act = async (uuid: string): Promise<VmResult> => {
      try {
        const vmx = vmxOfCopy(record.get(uuid)?.current?.copy.id ?? '');
        const vm = vmIn(state, { uuid, vmx }, name);
        await actions[action](reached, vm, state.freeLicence);
        done.push(vm.name);
        const wasDone = action === 'start' ? vm.power === 'on' : stops && vm.power === 'off';
        return wasDone ? { uuid, wasDone } : { uuid };
      } catch (error) {
        return { uuid, problem: toErrorInfo(error, { host: name }) };
      }
    };
    const each = await pMap(uuids, act, { concurrency: 8 });
    if (isProtected && stops)
      await protectAgain(
        reached,
        each.filter(({ uuid }) => current.includes(uuid)),
        twins,
      );
    return each;
  });
  const text = `${doneWords[action]} on ${name}: ${done.join(', ')}.`;
  if (done.length > 0) await noteEvent(host, { kind: 'vm-power', severity: 'info', by, text });
  return results;
}

/** The `.vmx` of the other VMs that have the UUID of one of these. */
function twinsOf(vms: readonly VmwareVmView[], hosts: readonly VmwareHostView[]): string[] {
  const cloned = vms.filter(({ findings }) => findings.some(({ id }) => id === 'vmware-same-uuid'));
  return hosts
    .flatMap(({ state }) => state?.vms ?? [])
    .filter((other) =>
      cloned.some(({ uuid, vmx }) => uuid === (other.lastUuid ?? other.uuid) && vmx !== other.vmx),
    )
    .map(({ vmx }) => vmx);
}

/** Takes back the command to leave VMs off where stopping has failed. A stop that timed out may still act. */
async function protectAgain(
  { host, vmware }: Reached,
  results: readonly VmResult[],
  twins: string[],
): Promise<void> {
  const failed = results.filter(({ problem }) => problem !== undefined && problem.kind !== 'timeout');
  if (failed.length === 0) return;
  const { vms } = await vmware.state().catch((error: unknown) => {
    host.log.warn(
      { error },
      'cannot tell whether the VMs have stopped, so the order to leave them off stands',
    );
    return { vms: [] };
  });
  const uuids = failed.flatMap(({ uuid, problem }) =>
    problem?.kind === 'unsupported' || vms.some((vm) => vm.uuid === uuid && vm.power === 'on') ? uuid : [],
  );
  if (uuids.length > 0) await giveCommand(host, { kind: 'try-again', uuids, twins });
}

async function shutDown(reached: Reached, vm: VmwareVm, ifLate: string): Promise<void> {
  if (vm.power === 'off') return;
  const { host } = reached;
  const askedAt = host.clock.elapsed();
  await reached.vmware.shutdown(vm.id);
  const isOff = await becomesOff(reached, vm, shutdownMs);
  await noteVmStops(host, [stopOf(host, vm.uuid, askedAt, isOff ? 'off' : 'late')]);
  if (isOff) return;
  throw new MinimeError({
    kind: 'timeout',
    message: `${vm.name} has not shut down within five minutes. It may still do so, and ${ifLate}.`,
    remedy: 'Look at its screen in VMware, or force it off.',
  });
}

async function mustBeStartable({ host, known }: Reached, vm: VmwareVm): Promise<void> {
  const move = (await kvmMoves.read(host.engine)).moves.find(({ uuid }) => uuid === vm.uuid);
  if (move !== undefined && (isOnKvm(move) || isInTransit(move) || move.phase === 'switching')) {
    throw new MinimeError({
      kind: 'conflict',
      message: `${vm.name} is not started on VMware: it is on KVM, or is being moved.`,
      remedy: 'Wait for its move, cancel that, or choose Go back.',
    });
  }
  await mustHaveNoOrder(host, vm);
  const own = vmwareCopyId(vm.vmx);
  const entry = await mustBeTheVm(host, vm, { id: own, host: known.name }, 'started');
  // Machines with Workstation may have two copies at one path.
  const hasTwin = (await keptVms(host)).some(
    ({ uuid, findings }) => uuid === vm.uuid && findings.some(({ id }) => id === 'vmware-same-uuid'),
  );
  // Release 0.3.0 recorded no move or restore. Then a copy on KVM is the newer one, even while it is off.
  const other = (await locateCopies(host, vm.uuid, { hurried: true })).copies.find(
    ({ id, power, silent, host: where }) =>
      (id !== own || (hasTwin && where !== known.name)) &&
      ((power === 'on' && silent !== true) || (entry?.current === undefined && vmxOfCopy(id) === undefined)),
  );
  if (other === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${vm.name} is not started on ${known.name}: ${other.host} ${other.power === 'on' ? 'runs' : 'has'} another copy of it.`,
    remedy:
      'Shut down and remove the one that you do not need. If both are needed, give one a new UUID, or start it in VMware.',
  });
}

async function start(reached: Reached, vm: VmwareVm): Promise<void> {
  await mustBeStartable(reached, vm);
  if (vm.power === 'on') return;
  await beforeBackups(reached.host, vm, () => startOnVmware(reached, vm, { thorough: true }));
  await dropRestarts(reached.host, [vm.uuid], ({ vmx }) => vmx !== vm.vmx);
  await mustBeSeenRunning(reached, vm);
}

/** Several polls of the keeper. */
const seenMs = 30_000;

/** A VM is protected only once the keeper has seen it run. Other hosts cannot tell. */
async function mustBeSeenRunning(reached: Reached, started: VmwareVm): Promise<void> {
  const { host, known } = reached;
  const { vmx, name } = started;
  if (known.protected !== true) return;
  for (const end = host.clock.elapsed() + seenMs; host.clock.elapsed() < end; await host.clock.sleep(500)) {
    const { keeper } = await readVmwareStatus(host);
    // The role may also leave during this wait. The next keeper drops the entry once it sees the VM run.
    if (keeper === undefined) return await recordRestart(reached, { ...started, power: 'off' });
    const { vms = [] } = keeper.hosts.find((each) => each.name === known.name)?.state ?? {};
    if (vms.some((vm) => vm.vmx === vmx && vm.power === 'on')) return;
  }
  throw new MinimeError({
    kind: 'timeout',
    message: `${name} was powered on, but is not seen running on ${known.name}. If it is off, it is not restarted.`,
    remedy: 'Look at it and its host in VMware, and start it again.',
  });
}

/** If this ends early, the keeper starts the VM when it goes off. */
async function shutDownForRestart(reached: Reached, vm: VmwareVm): Promise<void> {
  await mustBeStartable(reached, vm);
  if (!vm.hasTools) {
    throw new MinimeError({
      kind: 'unsupported',
      message: `${vm.name} cannot be restarted: VMware Tools do not run in it.`,
      remedy: 'Shut it down from within, then choose Track changes again.',
    });
  }
  await recordRestart(reached, vm);
  await shutDown(reached, vm, 'is started again then, without change tracking');
}

/** A running VM would write over the change in its `.vmx`. The lock keeps backups away meanwhile. */
async function trackChanges(reached: Reached, vm: VmwareVm, isFree: boolean): Promise<void> {
  const { host, vmware } = reached;
  if (vm.tracksChanges) return;
  if (vm.snapshots.length > 0 || vm.power === 'suspended') {
    throw new MinimeError({
      kind: 'conflict',
      message: `VMware cannot begin to track the changes of ${vm.name} while it has snapshots or is suspended.`,
      remedy: 'Wait for its backup to end, delete its snapshots, or resume it.',
    });
  }
  if (!isFree) return await vmware.enableTracking(vm.id);
  const edit = async (): Promise<void> => {
    if (vm.power === 'on') await shutDownForRestart(reached, vm);
    try {
      const disks = vm.disks.filter(
        ({ kind, independent, shared }) => kind !== 'physical-rdm' && !independent && !shared,
      );
      const changes = Object.fromEntries(
        ['ctkEnabled', ...disks.map(({ slot }) => `${slot}.ctkEnabled`)].map((key) => [key, 'TRUE']),
      );
      await vmware.writeFile(
        vm.vmx,
        Buffer.from(editVmx(await vmware.readFile(vm.vmx, limits.vmxFile.value), changes)),
      );
      await vmware.reload(vm.id);
    } finally {
      if (vm.power === 'on') await restart(reached, vm);
    }
  };
  const work = (): Promise<void> => host.exclusively(restartLockOf(vm.uuid), edit, 5);
  await ((await getsPasses(host, vm.uuid))
    ? goingFirst(host, disksLock(vm.uuid), disksInUse(vm.name), work)
    : host.exclusively(lockOf(vm.uuid), work, 5));
}

const actions: Record<VmwareAction, (reached: Reached, vm: VmwareVm, isFree: boolean) => Promise<void>> = {
  start,
  'shut-down': (reached, vm) => shutDown(reached, vm, 'stays off then'),
  'force-off': async ({ vmware }, vm) => (vm.power === 'off' ? undefined : await vmware.powerOff(vm.id)),
  'track-changes': trackChanges,
};
