import { withTimeout } from '../../util/time.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { readGuests, writeGuest } from '../quorum-disk/guests.ts';
import { ownDisk } from '../quorum-disk/ownDisk.ts';
import { forgetHome, rememberHome } from '../sync/guestHome.ts';

/** A disk that does not answer must not keep VMs from coming here. */
const earlyMs = 5000;

/** Records here and on this host's quorum disk to which host a VM belongs. Rejects if neither can be written, or the disk fails. */
export async function noteHome(host: Host, { uuid, home }: { uuid: string; home: string }): Promise<void> {
  const isOurs = home === (await nodeNameOf(host));
  const remembered = isOurs ? forgetHome(host, uuid) : rememberHome(host, uuid, home);
  // This host may have no room for its own files. Then the quorum disk must do.
  const [disk] = await Promise.all([ownDisk(host), remembered.catch(() => undefined)]);
  if (disk === undefined) return await remembered;
  // The lock takes a process, and the start of the VM has usually noted this.
  if ((await readGuests(disk)).get(uuid) === (home === disk.home ? undefined : home)) return;
  const guest = { uuid, home, at: Math.floor(host.clock.now()) };
  await host.exclusively('guests', () => writeGuest(disk, guest));
}

/**
 * The same for a VM that is about to come. The first sync after that saves its definition here, and the host that
 * would have confirmed its home may be dead by then. Never rejects, and waits for the disk only briefly:
 * `vm.secured` makes sure.
 */
export async function noteHomeEarly(host: Host, vm: { uuid: string; home: string }): Promise<void> {
  try {
    await withTimeout(noteHome(host, vm), earlyMs, { clock: host.clock });
  } catch (error) {
    host.log.info({ error, uuid: vm.uuid }, 'cannot record the home host of an incoming VM yet');
  }
}
