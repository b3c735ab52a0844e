import { join } from 'node:path';
import { z } from 'zod';
import { namesIn } from '../../util/filesIfThere.ts';
import { type DiskKey, readSigned, type WritableDisk, writeSigned } from './signedFile.ts';

/** A VM that this quorum disk's host has, or is about to get, but that belongs to another one. */
const guestSchema = z.object({
  uuid: z.string(),
  home: z.string(),
  /** When it came, in Unix milliseconds. */
  at: z.number(),
});
type Guest = z.infer<typeof guestSchema>;

const guestsSchema = z.object({ format: z.literal(1), vms: z.array(guestSchema) });
const fileName = 'guests.json';
/** Longer than any start or migration takes. */
const arrivalMs = 24 * 3600_000;

async function read(disk: DiskKey): Promise<Guest[]> {
  const found = await readSigned(disk, fileName, 'guests', guestsSchema);
  return found.state === 'good' ? found.value.vms : [];
}

/**
 * The home hosts of VMs that belong to other hosts than this quorum disk's, by uuid. So whoever moves or restarts
 * such a VM knows where it belongs, even if nobody can ask its home or read its disk. Empty if the file is missing
 * or not valid. Rejects only if the disk cannot be read at all.
 */
export const readGuests = async (disk: DiskKey): Promise<ReadonlyMap<string, string>> =>
  new Map((await read(disk)).map(({ uuid, home }) => [uuid, home]));

/**
 * Records that a VM belongs to `home`, and forgets guests that left long ago. Atomic, and writes only if the VM's
 * home changed. The caller must hold the lock `guests` of this quorum disk's host.
 */
export async function writeGuest(disk: WritableDisk, guest: Guest): Promise<void> {
  const before = await read(disk);
  const isGuest = guest.home !== disk.home;
  const known = before.find(({ uuid }) => uuid === guest.uuid);
  if (known?.home === (isGuest ? guest.home : undefined)) return;
  const stored = new Set(await namesIn(join(disk.folder, 'definitions')));
  const isHere = ({ uuid, at }: Guest): boolean =>
    stored.has(`${uuid}.json`) || Math.abs(guest.at - at) < arrivalMs;
  const others = before.filter((each) => each.uuid !== guest.uuid && isHere(each));
  await writeSigned(disk, fileName, 'guests', guestsSchema, {
    format: 1,
    vms: isGuest ? [...others, guest] : others,
  });
}
