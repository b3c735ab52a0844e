/*
 * This file records a clean shutdown of the host in its run record. The VMs that the shutdown stops should
 * run again later, so the record is frozen first. Its `shutdown` field goes through these states:
 *
 * | `shutdown` | meaning | what follows |
 * |---|---|---|
 * | absent | no shutdown is recorded | `freezeRunRecord` sets `begunAt` |
 * | has `begunAt` | the record is frozen, and VMs may still run | `noteAllStopped` sets `stoppedAt`, if all VMs stop |
 * | has `stoppedAt` too | no VM runs here, so other hosts may start them | `forgetShutdown` removes the field after the next boot |
 */

import { MinimeError } from '../../../../contract/errors.ts';
import { ownDisk } from '../../../cluster/quorum-disk/ownDisk.ts';
import { type RunRecord, trustedRunRecord, writeRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { DiskKey } from '../../../cluster/quorum-disk/signedFile.ts';
import { hasFlag, setFlag } from '../../../cluster/run-files/flags.ts';
import { isPaused } from '../../../cluster/run-files/pause.ts';
import type { Host } from '../../../host.ts';
import { commitTo } from '../../../store/homeState.ts';
import { presentRecord, withLastBoot } from './noteRunning.ts';
import { noteOwnVms } from './ownList.ts';

const commitRecord = (host: Host, disk: DiskKey, record: RunRecord): Promise<void> =>
  commitTo(host, disk, (open) => writeRunRecord(open, record));

/**
 * Call this before a host shutdown stops the first VM. It records for the last time which VMs run, and then
 * keeps sync from updating the record: VMs that stop from now on should still run later. If the quorum disk
 * is not mounted here, only the list of VMs is written.
 */
export async function freezeRunRecord(host: Host): Promise<void> {
  await host.exclusively('sync', async () => {
    const disk = await ownDisk(host);
    // The flag is what freezes the record: a sync leaves the record alone while the flag is set.
    const isFrozenAlready = await hasFlag(host, 'shutting-down');
    await setFlag(host, 'shutting-down');
    if (isFrozenAlready) return;
    if (disk === undefined) return await noteOwnVms(host, { isLast: true });
    const before = await trustedRunRecord(disk);
    const hasRejoined = await hasFlag(host, 'rejoined');
    if (!hasRejoined && before === undefined) return;
    const present = await recordToFreeze(host, disk, before);
    // Until the rejoin, the record has the VMs of the last boot, which should still run.
    const record = hasRejoined ? present : withLastBoot(before, present);
    await commitRecord(host, disk, { ...record, shutdown: { begunAt: host.clock.now() } }).catch(
      async (error: unknown) => {
        // The record may not count, so this host's list of VMs must stand in for it.
        await noteOwnVms(host, { isLast: true });
        await rethrowUnlessUnmounted(host, error);
      },
    );
  });
}

/**
 * Throws `error` again unless the quorum disk is no longer mounted. A loss of quorum can take the disk away
 * at any moment, which is the same as if it had not been here.
 */
async function rethrowUnlessUnmounted(host: Host, error: unknown): Promise<void> {
  if ((await ownDisk(host)) !== undefined) throw error;
  host.log.warn({}, 'cannot record the shutdown: the quorum disk was unmounted meanwhile');
}

/**
 * Returns the run record to freeze. If libvirt does not answer, that is the record of the last sync, which is
 * a few minutes old at most.
 */
async function recordToFreeze(host: Host, disk: DiskKey, before: RunRecord | undefined): Promise<RunRecord> {
  try {
    return await presentRecord(host, disk, await host.hypervisor.vms(), before);
  } catch (error) {
    if (before === undefined || !(error instanceof MinimeError)) throw error;
    host.log.warn({ error }, 'cannot list the VMs at shutdown; using the last sync');
    return before;
  }
}

/**
 * Records that the shutdown has stopped all VMs. From then on, other hosts may start them, as the policy
 * says, so call this only when it is confirmed that no VM runs here any more. `replicas` names, by the UUID
 * of each VM, the host whose replica has all its writes. `withSite` is true if all hosts shut down.
 */
export async function noteAllStopped(
  host: Host,
  replicas?: Record<string, string>,
  withSite = false,
): Promise<void> {
  await host.exclusively('sync', async () => {
    const disk = await ownDisk(host);
    const record = disk === undefined ? undefined : await trustedRunRecord(disk);
    // During a pause the disk was not mounted when the record should have been frozen.
    const shutdown = record?.shutdown ?? ((await isPaused(host)) ? { begunAt: host.clock.now() } : undefined);
    if (disk === undefined || record === undefined || shutdown === undefined) return;
    await commitRecord(host, disk, {
      ...record,
      shutdown: { ...shutdown, stoppedAt: host.clock.now(), replicas, ...(withSite && { withSite }) },
    }).catch((error: unknown) => rethrowUnlessUnmounted(host, error));
  });
}

/**
 * Call this after a boot, before the first VM is started here. It removes the note that all VMs were stopped
 * for a shutdown. Otherwise, if the cluster engine stopped now, other hosts would start them too.
 */
export async function forgetShutdown(host: Host): Promise<void> {
  await host.exclusively('sync', async () => {
    // The next shutdown has begun already.
    if (await hasFlag(host, 'shutting-down')) return;
    const disk = await ownDisk(host);
    const record = disk === undefined ? undefined : await trustedRunRecord(disk);
    if (disk === undefined || record?.shutdown === undefined) return;
    const { shutdown: _, ...rest } = record;
    await commitRecord(host, disk, rest);
  });
}
