import pMap from 'p-map';
import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import type { HostCallParams } from '../../contract/host-api/hostProtocol.ts';
import { isOnKvm } from '../../contract/host-api/kvmMove.ts';
import type { VmwareAction } from '../../contract/host-api/vmwareCalls.ts';
import { limits } from '../../contract/limits.ts';
import type { VmResult } from '../../contract/vm/vmPower.ts';
import type { VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../util/units.ts';
import { editVmx } from '../../vmware/vmx.ts';
import { noteEvent } from '../history/note.ts';
import type { Host } from '../host.ts';
import { lockOf } from './hosts/ownThings.ts';
import { type Reached, stateOnce, vmIn, withHost } from './hosts/reach.ts';
import { knownHost, kvmMoves, vmwareSettings } from './hosts/settings.ts';
import { giveOrder } from './recovery/orders.ts';

export const shutdownMs = 5 * minuteMs;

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
  // First, so that no other host starts them if this one dies a second later.
  if (isProtected && action !== 'track-changes')
    await giveOrder(host, { kind: stops ? 'leave-off' : 'try-again', uuids });
  const results = await withHost(host, name, async (reached) => {
    const state = await reached.vmware.state();
    const act = async (uuid: string): Promise<VmResult> => {
      try {
        const vm = vmIn(state, uuid, name);
        await actions[action](reached, vm, state.freeLicence);
        done.push(vm.name);
        return { uuid };
      } catch (error) {
        return { uuid, problem: toErrorInfo(error, { host: name }) };
      }
    };
    return await pMap(uuids, act, { concurrency: 8 });
  });
  const refused = results.flatMap(({ uuid, problem }) => (problem?.kind === 'unsupported' ? uuid : []));
  if (isProtected && stops && refused.length > 0)
    await giveOrder(host, { kind: 'try-again', uuids: refused });
  const text = `${doneWords[action]} on ${name}: ${done.join(', ')}.`;
  if (done.length > 0) await noteEvent(host, { kind: 'vm-power', severity: 'info', by, text });
  return results;
}

/** False if it is still on when the time is up. */
export async function becomesOff(
  reached: Reached,
  { id }: VmwareVm,
  ms: number,
  signal?: AbortSignal,
): Promise<boolean> {
  const state = await stateOnce(
    reached,
    ({ vms }) => vms.some((vm) => vm.id === id && vm.valid && vm.power === 'off'),
    { ms, signal },
  );
  return state !== undefined;
}

async function shutDown(reached: Reached, vm: VmwareVm): Promise<void> {
  if (vm.power === 'off') return;
  await reached.vmware.shutdown(vm.id);
  if (await becomesOff(reached, vm, shutdownMs)) return;
  throw new MinimeError({
    kind: 'timeout',
    message: `${vm.name} has not shut down within five minutes. It may still do so, and stays off then.`,
    remedy: 'Look at its screen in VMware, or force it off.',
  });
}

async function start({ host, vmware }: Reached, vm: VmwareVm): Promise<void> {
  const move = (await kvmMoves.read(host.engine)).moves.find(({ uuid }) => uuid === vm.uuid);
  if (move !== undefined && (isOnKvm(move) || move.phase === 'switching')) {
    throw new MinimeError({
      kind: 'conflict',
      message: `${vm.name} is not started on VMware: it is on KVM, or on its way there.`,
      remedy: 'Cancel its move, or choose Go back.',
    });
  }
  if (vm.power !== 'on') await vmware.start(vm.id);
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
    await shutDown(reached, vm);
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
      if (vm.power === 'on') await vmware.start(vm.id);
    }
  };
  await host.exclusively(lockOf(vm.uuid), edit, 5);
}

const actions: Record<VmwareAction, (reached: Reached, vm: VmwareVm, isFree: boolean) => Promise<void>> = {
  start,
  'shut-down': shutDown,
  'force-off': async ({ vmware }, vm) => (vm.power === 'off' ? undefined : await vmware.powerOff(vm.id)),
  'track-changes': trackChanges,
};
