import { stat } from 'node:fs/promises';
import { textAt } from './sysfs.ts';

/** Where the kernel identifies a block device, relative to its folder. The last two are for partitions. */
const places = ['dm/uuid', 'wwid', 'device/wwid', '../wwid', '../device/wwid'];

/**
 * Identifies the disk, logical volume or partition behind a path, in the same way on every host that reaches
 * it. Undefined if the kernel does not know. Does not access the device itself.
 */
export async function identityOfBlock(path: string, sys = '/sys'): Promise<string | undefined> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined || !found.isBlockDevice()) return undefined;
  const folder = `${sys}/dev/block/${numberOf(found.rdev)}`;
  const partition = await textAt(`${folder}/partition`);
  for (const place of places) {
    const text = await textAt(`${folder}/${place}`);
    if (text !== '') return `${commonForm(text)}${partition === '' ? '' : ` part ${partition}`}`;
  }
  return undefined;
}

/** Linux packs both numbers into one. */
export const numberOf = (device: number): string =>
  `${(device >> 8) & 0xfff}:${(device & 0xff) | ((device >> 12) & 0xfff00)}`;

/** Multipath prefixes the identifier of a disk with its type: 3 for NAA. */
const commonForm = (text: string): string => text.replace(/^mpath-3/, 'naa.');

/**
 * True if both identifiers are known and belong to different disks. Identifiers of different kinds cannot be
 * compared.
 */
export const areDifferent = (one: string | undefined, other: string | undefined): boolean =>
  one !== undefined && other !== undefined && one !== other && kindOf(one) === kindOf(other);

const kindOf = (identity: string): string => /^[^-.]*/.exec(identity)?.[0] ?? '';
