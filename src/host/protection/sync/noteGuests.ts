import { readGuests, writeGuest } from '../../cluster/quorum-disk/guests.ts';
import type { WritableDisk } from '../../cluster/quorum-disk/signedFile.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { rememberedHomes } from './guestHome.ts';

/**
 * Completes the list of guests on this host's quorum disk, since a VM can arrive while that disk is away or
 * read-only. A guest is a VM that belongs to another host. Call this before the definitions are saved: a host
 * that finds a definition on the disk without a home would take the VM for one of this host.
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
