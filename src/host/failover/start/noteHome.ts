import { withTimeout } from '../../../util/time.ts';
import { readGuests, writeGuest } from '../../cluster/quorum-disk/guests.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { forgetHome, rememberHome } from '../../protection/sync/guestHome.ts';
import { commitTo } from '../../store/homeState.ts';

/*
 * A VM that comes here by a failover or a migration may still belong to another host, its home. It is then a
 * guest here. This file records the home, so that the VM can return there even after a further failover.
 */

/** How long `noteHomeEarly` waits. A quorum disk that does not answer must not keep VMs from coming here. */
const earlyMs = 5000;

/**
 * Records to which host a VM belongs, on this host's system disk and on its quorum disk. Rejects if the
 * quorum disk fails, or if it is not mounted here and the system disk cannot be written.
 */
export async function noteHome(host: Host, { uuid, home }: { uuid: string; home: string }): Promise<void> {
  const isOurs = home === (await nodeNameOf(host));
  const systemDiskWrite = isOurs ? forgetHome(host, uuid) : rememberHome(host, uuid, home);
  // The system disk may be full. That failure is ignored, unless there is no quorum disk to write to either.
  const [disk] = await Promise.all([ownDisk(host), systemDiskWrite.catch(() => undefined)]);
  if (disk === undefined) return await systemDiskWrite;
  // The quorum disk lists only guests, so a VM of this host needs no entry.
  const expectedEntry = home === disk.home ? undefined : home;
  // We read first, because taking the lock costs a process, and the VM's start has usually noted its home.
  if ((await readGuests(disk)).get(uuid) === expectedEntry) return;
  const guest = { uuid, home, at: Math.floor(host.clock.now()) };
  await host.exclusively('guests', () => commitTo(host, disk, (open) => writeGuest(open, guest)));
}

/**
 * Calls `noteHome` for a VM that is about to arrive. The call `vm.secured` records the home reliably, but
 * later, and its caller may die before that. The first sync after the arrival would then save the VM as if it
 * belonged to this host. Never rejects, and waits for the quorum disk only briefly.
 */
export async function noteHomeEarly(host: Host, vm: { uuid: string; home: string }): Promise<void> {
  try {
    await withTimeout(noteHome(host, vm), earlyMs, { clock: host.clock });
  } catch (error) {
    host.log.info({ error, uuid: vm.uuid }, 'cannot record the home host of an incoming VM yet');
  }
}
