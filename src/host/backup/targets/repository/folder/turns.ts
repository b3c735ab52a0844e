import { join } from 'node:path';
import { z } from 'zod';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { open, rm, stat } from '../../../../util/files.ts';
import { isMissing, namesIn } from '../../../../util/filesIfThere.ts';
import type { OtherWriter, Turn } from '../repository.ts';
import { makeFolders } from './makeFolders.ts';

/**
 * Holds one file for each VM of which a backup is written to the repository or waits for that, whatever the host:
 * NUMBER_VM-UUID. The lowest number is the first; of equal ones, the lower UUID. Number 0 is no place yet: that VM
 * is just taking its number. Whoever writes a restore point has a file too: VM-UUID_WRITER.
 *
 * Hosts may do that at the same time, so each looks again once it has its number (Lamport's bakery algorithm). Who
 * does not see our number then has shown its own 0 before we look, and counts as ahead of us. So of all VMs that are
 * admitted together, the last has counted all others, and there are never too many.
 */
const folderName = '.queue';
const noNumber = 0;
const highest = 999_999_999;
/** Backups renew their files every 20 s, but NFS may show old times for a minute. */
const validMs = 180_000;
/** An older place of our own is given up: another host may be removing it now. */
const renewableMs = validMs / 2;

/** See `writerOf` in `../../../run/inTurn.ts`. */
export const writerSchema = z.string().regex(/^[0-9a-f]{32}$/);

interface Place {
  vm: string;
  number: number;
}

const fileOf = (folder: string, { vm, number }: Place): string => join(folder, `${number}_${vm}`);

/** See `Repository.takeTurn`. */
export async function takeTurn(repository: string, vm: string, writer?: string): Promise<Turn> {
  const folder = join(repository, folderName);
  await makeFolders(repository, folder);
  // Before we look for others: of two that begin at the same moment, at least one then sees the other.
  if (writer !== undefined) await touch(markOf(folder, vm, writer));
  const joining = { vm, number: noNumber };
  // An NFS client reads a folder again only after a change, so there is a change of our own before each look.
  const now = await touch(fileOf(folder, joining));
  const before = await placesIn(folder);
  const number = (await ownNumber(folder, vm, { before, now })) ?? numberAfter(before);
  await touch(fileOf(folder, { vm, number }));
  const seen = [...before, ...(await placesIn(folder))];
  await rm(fileOf(folder, joining), { force: true });
  // Whoever got its number during one look may be missing in it, but not in both.
  seen.push(...(await placesIn(folder)));
  const others = new Map(
    seen.filter((place) => place.vm !== vm).map((place) => [fileOf(folder, place), place]),
  );
  let ahead = 0;
  for (const [path, other] of others) {
    if (!(await isThere(path, other, now))) continue;
    const hasNumberNow = seen.some((place) => place.vm === other.vm && place.number > other.number);
    if (!hasNumberNow && isBefore(other, { vm, number })) ahead++;
  }
  return writer === undefined ? { ahead } : { ahead, others: await othersThan(writer, folder, vm) };
}

/** The file of a writer. No place: those begin with a number. */
const markOf = (folder: string, vm: string, writer: string): string => join(folder, `${vm}_${writer}`);

async function othersThan(writer: string, folder: string, vm: string): Promise<OtherWriter[]> {
  const others: OtherWriter[] = [];
  for (const file of await namesIn(folder)) {
    const [of, name] = file.split('_');
    const other = writerSchema.safeParse(name).data;
    if (of !== vm || other === undefined || other === writer) continue;
    const sign = await timeOf(join(folder, file));
    if (sign !== undefined) others.push({ writer: other, sign });
  }
  return others;
}

/** See `Repository.endTurn`. */
export async function endTurn(repository: string, vm: string, writer?: string): Promise<void> {
  const folder = join(repository, folderName);
  if (writer !== undefined) return await rm(markOf(folder, vm, writer), { force: true });
  for (const place of await placesIn(folder))
    if (place.vm === vm) await rm(fileOf(folder, place), { force: true });
}

async function ownNumber(
  folder: string,
  vm: string,
  { before, now }: { before: readonly Place[]; now: number },
): Promise<number | undefined> {
  const own = before.find((place) => place.vm === vm && place.number !== noNumber);
  if (own === undefined) return undefined;
  const at = await timeOf(fileOf(folder, own));
  if (at !== undefined && Math.abs(now - at) < renewableMs) return own.number;
  await rm(fileOf(folder, own), { force: true });
  return undefined;
}

const numberAfter = (places: readonly Place[]): number =>
  Math.min(Math.max(0, ...places.map(({ number }) => number)) + 1, highest);

const isBefore = (one: Place, other: Place): boolean =>
  one.number < other.number || (one.number === other.number && one.vm < other.vm);

/** False if the backup has ended, or its host has died. That place is then removed. */
async function isThere(path: string, { number }: Place, now: number): Promise<boolean> {
  const at = await timeOf(path);
  // Who was just taking a number has one by now, which we have not seen.
  if (at === undefined) return number === noNumber;
  // The time may be in the future: the clock of the server was set back since.
  if (Math.abs(now - at) <= validMs) return true;
  await rm(path, { force: true });
  return false;
}

/**
 * Writes a byte, which sets the time of the file on its own server, so that the clocks of the hosts do not matter.
 * Resolves with that time.
 */
async function touch(path: string): Promise<number> {
  const file = await open(path, 'w', 0o600);
  try {
    await file.writeFile('.').catch((error: NodeJS.ErrnoException) => {
      // Opening it has set the time too. A repository that is full must still take the merges that free room.
      if (error.code !== 'ENOSPC' && error.code !== 'EDQUOT') throw error;
    });
    // Not by its path: a backup and a copy of the same VM share their place, and one may just have removed the file.
    return (await file.stat()).mtimeMs;
  } finally {
    await file.close();
  }
}

/** Undefined if there is no such file. */
async function timeOf(path: string): Promise<number | undefined> {
  try {
    return (await stat(path)).mtimeMs;
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

const placesIn = async (folder: string): Promise<Place[]> =>
  (await namesIn(folder)).flatMap((file) => {
    const [, number, name] = /^(\d{1,9})_(.+)$/.exec(file) ?? [];
    const vm = vmUuidSchema.safeParse(name).data;
    return vm === undefined ? [] : [{ vm, number: Number(number) }];
  });
