import { toErrorInfo } from '../../../contract/errors.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { RefusedSnapshot, VmRecord } from '../../ports/hypervisor.ts';

/** Snapshots are dropped if their VM is still unknown here after this time. */
const unknownMs = 24 * 3600_000;

/**
 * Restores the snapshots and backup checkpoints of VMs that came here by failover or migration. Never
 * rejects, because the sync that follows matters more: the next one tries again.
 */
export async function restoreSnapshots(host: Host): Promise<void> {
  const { hypervisor, clock, log } = host;
  try {
    // The snapshots of a VM that arrives are kept aside until the VM runs here.
    const waiting = await hypervisor.snapshots.waiting();
    if (waiting.length === 0) return;
    const vms = new Map((await hypervisor.vms()).map((vm) => [vm.uuid, vm]));
    for (const { uuid, since } of waiting) {
      const vm = vms.get(uuid);
      if (vm?.state === 'running') await restoreOf(host, vm);
      // The VM has never arrived, or has gone. Keeping an empty list drops its snapshots.
      else if (
        vm === undefined &&
        clock.now() - since > unknownMs &&
        !(await hypervisor.hasHiddenDefinition(uuid))
      )
        await hypervisor.snapshots.keep(uuid, []);
    }
  } catch (error) {
    log.info({ error }, 'cannot restore snapshots yet');
  }
}

async function restoreOf(host: Host, { uuid, name }: VmRecord): Promise<void> {
  const { snapshots } = host.hypervisor;
  try {
    // The lock keeps us from restoring snapshots while the VM migrates away, which they would prevent.
    // With a wait of 0 s, a lock that is taken leaves the work to the next sync.
    const refused = await host.exclusively(`snapshots-${uuid}`, () => snapshots.restore(uuid), 0);
    if (refused.length > 0) await noteRefused(host, name, refused);
  } catch (error) {
    if (toErrorInfo(error).kind === 'unreachable') throw error;
    // A VM that hangs, or a snapshot that cannot be read, must not keep the other VMs from theirs.
    host.log.info({ error, vm: name }, 'cannot restore the snapshots of a VM yet');
  }
}

const mostNamed = 10;

async function noteRefused(host: Host, vm: string, refused: readonly RefusedSnapshot[]): Promise<void> {
  const self = await nodeNameOf(host);
  const { told } = await noteEvent(host, {
    kind: 'snapshots-refused',
    severity: 'warning',
    host: self,
    text: `The hypervisor of ${self} does not accept ${refused.length} snapshots of ${vm}.`,
    details: [
      'Their data is still in the disks of the VM. The next host that it moves to tries again.',
      ...refused.slice(0, mostNamed).map(({ kind, name, reason }) => `${kind} ${name}: ${reason}`),
    ],
  });
  // This waits until the other hosts have the event, or did not answer.
  await told;
}
