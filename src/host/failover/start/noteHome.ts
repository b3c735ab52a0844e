import { withTimeout } from '../../../util/time.ts';
import { readGuests, writeGuest } from '../../cluster/quorum-disk/guests.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { forgetHome, rememberHome } from '../../protection/sync/guestHome.ts';
import { commitTo } from '../../store/homeState.ts';

/** How long `noteHomeEarly` waits. A quorum disk that does not answer must not keep VMs from coming here. */
const earlyMs = 5000;

/**
 * Records to which host a VM belongs, on this host's system disk and on its quorum disk. Rejects if the
 * quorum disk fails, or if it is not mounted here and the system disk cannot be written.
 */
export async function noteHome(host: Host, { uuid, home }: { uuid: string; home: string }): Promise<void> {
  const isOurs = home === (await nodeNameOf(host));
  const remembered = isOurs ? forgetHome(host, uuid) : rememberHome(host, uuid, home);
  // This host may have no room for its own files. Then the quorum disk must do.
  const [disk] = await Promise.all([ownDisk(host), remembered.catch(() => undefined)]);
  // Without the quorum disk, a failure of the system disk does count.
  if (disk === undefined) return await remembered;
  // We read first, because taking the lock costs a process, and the VM's start has usually noted its home.
  // The disk lists only guests, which are VMs of other hosts, so a VM of this host needs no entry.
  if ((await readGuests(disk)).get(uuid) === (home === disk.home ? undefined : home)) return;
  const guest = { uuid, home, at: Math.floor(host.clock.now()) };
  await host.exclusively('guests', () => commitTo(host, disk, (open) => writeGuest(open, guest)));
}

/**
 * Calls `noteHome` for a VM that is about to arrive. The first sync after its arrival saves its definition
 * here, and the host that would have confirmed its home may be dead by then. Never rejects, and waits for the
 * disk only briefly: the call `vm.secured` later makes sure that the home is recorded.
 */
export async function noteHomeEarly(host: Host, vm: { uuid: string; home: string }): Promise<void> {
  try {
    await withTimeout(noteHome(host, vm), earlyMs, { clock: host.clock });
  } catch (error) {
    host.log.info({ error, uuid: vm.uuid }, 'cannot record the home host of an incoming VM yet');
  }
}
