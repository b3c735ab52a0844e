import { MinimeError } from '../../../contract/errors.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import type { Guest } from './stopInTiers.ts';
import { Stopwatch } from './stopwatch.ts';

const lookEveryMs = 1000;
/** On a host that migrates many VMs, libvirt or the cluster engine may fail to answer in time. */
const tries = 5;
const againMs = 3000;

/** Nobody else would try again: the agent no longer moves VMs, and the next step stops them. */
export async function patiently<T>(host: Host, work: () => Promise<T>): Promise<T> {
  for (let left = tries; ; left--) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof MinimeError) || left <= 1) throw error;
      host.log.warn({ error }, 'got no answer during the shutdown; retrying');
      await host.clock.sleep(againMs);
    }
  }
}

/** The VMs that are active on this host. */
export const kvmGuests = async (host: Host): Promise<Guest[]> =>
  (await activeVms(host)).map((vm) => ({
    uuid: vm.uuid,
    name: vm.name,
    canReact: canReact(vm),
    askToShutDown: () => host.hypervisor.shutdown(vm.uuid),
    forceOff: () => host.hypervisor.destroy(vm.uuid),
  }));

async function activeVms(host: Host): Promise<VmRecord[]> {
  return (await patiently(host, () => host.hypervisor.vms())).filter(({ state }) => isActive(state));
}

/**
 * Resolves when none of these VMs runs, when the remaining ones cannot react, or at `until`
 * (`clock.elapsed`). Returns those that still run and can react. They must just have been asked to shut
 * down, because the time that each takes is kept.
 */
export async function waitUntilStopped(
  host: Host,
  vms: readonly VmRecord[],
  until: number,
  signal?: AbortSignal,
): Promise<VmRecord[]> {
  const uuids = new Set(vms.map(({ uuid }) => uuid));
  const stopwatch = new Stopwatch(host);
  stopwatch.asked(vms.filter(canReact));
  for (;;) {
    const active = await activeVms(host);
    stopwatch.stillRunning(active);
    const left = active.filter((vm) => uuids.has(vm.uuid) && canReact(vm));
    if (left.length === 0 || host.clock.elapsed() >= until) {
      await stopwatch.end('late');
      return left;
    }
    await host.clock.sleep(lookEveryMs, signal);
  }
}

/** A paused guest cannot react to a shutdown request, unless the hypervisor is about to resume it. */
const canReact = ({ state, pause }: VmRecord): boolean =>
  state === 'paused' ? pause?.reason === 'busy' : state !== 'suspended';
