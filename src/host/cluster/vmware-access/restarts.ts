import { z } from 'zod';
import { vmwareVmViewSchema } from '../../../contract/host-api/vmwareSection.ts';
import type { VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import type { Host } from '../../host.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';
import type { Reached } from './reach.ts';

/** Has all that a failover needs, since the host may die after the VM was unregistered. */
const restartSchema = vmwareVmViewSchema
  .pick({ uuid: true, name: true, vmx: true, memory: true, vcpus: true, networks: true, needs: true })
  .extend({
    host: z.string(),
    /** The last boot of that host. A shutdown does not outlast the next. */
    bootedAt: z.number(),
    /** Unix milliseconds. */
    since: z.number(),
    /** Set once it was seen off. From then on, a VM that runs has been restarted. */
    wasOff: z.literal(true).optional(),
    /** Set if a move has ended that may have unregistered it. */
    register: z.literal(true).optional(),
  });
export type PendingRestart = z.infer<typeof restartSchema>;

/** VMs to start when they go off. In the cluster, since a shutdown cannot be taken back, and may outlast its caller. */
export const pendingRestarts = new SharedDocument(
  'restarts-on-vmware',
  z.object({ restarts: z.array(restartSchema) }),
  { restarts: [] },
  'The list of VMware VMs to restart',
);

/** Must precede every shutdown after which the VM is to run again. `lastState`: of a host that is silent. */
export async function recordRestart(
  { host, known, vmware }: Reached,
  vm: VmwareVm,
  lastState?: VmwareState,
): Promise<void> {
  const { uuid, name, vmx, memory, vcpus, networks } = vm;
  const state = lastState ?? (await vmware.state());
  const restart: PendingRestart = {
    uuid,
    name,
    vmx,
    memory,
    vcpus,
    networks,
    needs: needsOf(state, vm),
    host: known.name,
    bootedAt: state.bootedAt,
    since: host.clock.now(),
    wasOff: vm.power === 'off' || undefined,
  };
  await pendingRestarts.change(host.engine, ({ restarts }) => ({
    restarts: [...restarts.filter((each) => each.uuid !== uuid), restart],
  }));
}

/** False if that VM has no pending restart. */
export async function updateRestart(
  host: Host,
  uuid: string,
  change: Pick<PendingRestart, 'wasOff' | 'register'>,
): Promise<boolean> {
  const isIt = (restart: PendingRestart): boolean => restart.uuid === uuid;
  const { restarts } = await pendingRestarts.change(host.engine, (all) =>
    all.restarts.some(isIt)
      ? { restarts: all.restarts.map((each) => (isIt(each) ? { ...each, ...change } : each)) }
      : all,
  );
  return restarts.some(isIt);
}

export async function dropRestarts(
  host: Host,
  uuids: readonly string[],
  stays: (restart: PendingRestart) => boolean = () => false,
): Promise<void> {
  await pendingRestarts.change(host.engine, (all) => {
    const restarts = all.restarts.filter((each) => !uuids.includes(each.uuid) || stays(each));
    return restarts.length === all.restarts.length ? all : { restarts };
  });
}
