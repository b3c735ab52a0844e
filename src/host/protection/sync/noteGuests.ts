import { readGuests, writeGuest } from '../../cluster/quorum-disk/guests.ts';
import type { WritableDisk } from '../../cluster/quorum-disk/signedFile.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { rememberedHomes } from './guestHome.ts';

/**
 * Adds missing guests to the list of guests on this host's quorum disk. A guest is a VM that is here but
 * belongs to another host. It is missing from the list if it arrived while the disk was not mounted or was
 * read-only; its home was then remembered on the system disk alone.
 *
 * A sync calls this before it saves the definitions. Otherwise a failover could find a guest's definition
 * without its home, and would conclude that the VM belongs to this host.
 */
export async function noteGuests(host: Host, disk: WritableDisk, vms: readonly VmRecord[]): Promise<void> {
  const homes = await rememberedHomes(host);
  const guests = vms.flatMap(({ uuid }) => {
    const home = homes.get(uuid);
    return home === undefined ? [] : [{ uuid, home, at: Math.floor(host.clock.now()) }];
  });
  if (guests.length === 0) return;
  const noted = await readGuests(disk);
  for (const guest of guests.filter(({ uuid }) => !noted.has(uuid)))
    await host.exclusively('guests', () => writeGuest(disk, guest));
}
