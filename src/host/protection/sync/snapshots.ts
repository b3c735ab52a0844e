import { toErrorInfo } from '../../../contract/errors.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { RefusedSnapshot, VmRecord } from '../../ports/hypervisor.ts';

/*
 * A failover or a migration does not bring along the hypervisor's records of a VM's snapshots and backup
 * checkpoints. They arrive with the saved definition instead, and wait on this host until the VM runs here.
 * This file then gives them to the hypervisor.
 */

/** Waiting snapshots are dropped if their VM is not on this host after this time. */
const maxWaitMs = 24 * 3600_000;

/**
 * Restores the snapshots and backup checkpoints of VMs that came here by failover or migration. Never
 * rejects, because the sync that follows matters more. The next call tries again.
 */
export async function restoreSnapshots(host: Host): Promise<void> {
  const { hypervisor, log } = host;
  try {
    const waiting = await hypervisor.snapshots.waiting();
    if (waiting.length === 0) return;
    const vms = new Map((await hypervisor.vms()).map((vm) => [vm.uuid, vm]));
    for (const { uuid, since } of waiting) {
      const vm = vms.get(uuid);
      if (vm === undefined) await dropIfAbandoned(host, uuid, since);
      else if (vm.state === 'running') await restoreSnapshotsOf(host, vm);
    }
  } catch (error) {
    log.info({ error }, 'cannot restore snapshots yet');
  }
}

/** Drops the snapshots of a VM that the hypervisor does not list, if they have waited too long. */
async function dropIfAbandoned({ hypervisor, clock }: Host, uuid: string, since: number): Promise<void> {
  // The VM has never arrived, or has gone, unless the hypervisor only fails to list it.
  const isAbandoned = clock.now() - since > maxWaitMs && !(await hypervisor.hasHiddenDefinition(uuid));
  // An empty list replaces the waiting snapshots, and so drops them.
  if (isAbandoned) await hypervisor.snapshots.keep(uuid, []);
}

async function restoreSnapshotsOf(host: Host, { uuid, name }: VmRecord): Promise<void> {
  const { snapshots } = host.hypervisor;
  try {
    // Snapshots prevent a migration, so the lock keeps us from restoring them while the VM migrates away. We
    // do not wait for the lock: if it is taken, the next sync tries again.
    const waitS = 0;
    const refused = await host.exclusively(`snapshots-${uuid}`, () => snapshots.restore(uuid), waitS);
    if (refused.length > 0) await noteRefused(host, name, refused);
  } catch (error) {
    if (toErrorInfo(error).kind === 'unreachable') throw error;
    // A VM that hangs, or a snapshot that cannot be read, must not hold up the other VMs.
    host.log.info({ error, vm: name }, 'cannot restore the snapshots of a VM yet');
  }
}

/** The event about refused snapshots names at most this many. */
const mostNamed = 10;

async function noteRefused(host: Host, vm: string, refused: readonly RefusedSnapshot[]): Promise<void> {
  const self = await nodeNameOf(host);
  const { told: sentToOtherHosts } = await noteEvent(host, {
    kind: 'snapshots-refused',
    severity: 'warning',
    host: self,
    text: `The hypervisor of ${self} does not accept ${refused.length} snapshots of ${vm}.`,
    details: [
      'Their data is still in the disks of the VM. The next host that it moves to tries again.',
      ...refused.slice(0, mostNamed).map(({ kind, name, reason }) => `${kind} ${name}: ${reason}`),
    ],
  });
  await sentToOtherHosts;
}
