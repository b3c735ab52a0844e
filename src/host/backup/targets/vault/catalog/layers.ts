// Tells for both formats which objects a point needs. Parts are loaded one layer at a time, and only when they are asked for.

import { MinimeError } from '../../../../../contract/errors.ts';
import { partKey } from '../../../../../vault/names.ts';
import type { ObjectVersion } from '../../../../../vault/objectStore.ts';
import { sha256 } from '../../repository/points/manifest.ts';
import { isDamage, isLost } from '../../repository/trouble.ts';
import { damage } from '../format/damage.ts';
import { listSchema, type Part, type SealedObject, type UsedList } from '../format/seal.ts';
import { decodeSigned, withSigned } from '../format/signed.ts';
import { fetchSeal } from './catalog.ts';
import { chainOf, type Sealed, type Seals } from './chains.ts';
import type { Vault } from './vault.ts';

export type Readable = Pick<Vault, 'store' | 'keys'>;

export interface StoredObject extends ObjectVersion {
  bytes: number;
  sha256: string;
}
export type StoredPart = Part & ObjectVersion;

/** Some parts of one disk, all of one point: a list of format 2, or a disk in a seal of format 1. */
export interface Layer {
  /** The same parts have the same name, whichever point needs them. */
  name: string;
  target: string;
  /** The list or the seal. */
  object: StoredObject;
  /** Only format 2 has lists. */
  list?: UsedList;
  /** False if the point does not need the part with this index any more. */
  isUsed: (index: number) => boolean;
  /** Rejects with `storage` if they are damaged or gone. */
  load: () => Promise<StoredPart[]>;
}

export interface Needed {
  /** The layers are in the order in which they are applied. */
  layers: Layer[];
  /** The seals of its chain, and what tells a watcher of its needs. */
  others: StoredObject[];
}

export const storedAt = <T extends SealedObject>(id: string, object: T): T & ObjectVersion => ({
  ...object,
  key: partKey(id, object.name),
});

const objectOf = ({ object, fingerprint }: Sealed): StoredObject => ({ ...object, sha256: fingerprint });

/** True for a part of the list of hashes, false for one of the disk's data. */
export const isOfHashes = ({ name }: Pick<Part, 'name'>): boolean => name.includes('.hashes.', 1);

/** What a point needs, or the seal that keeps one for longer. Rejects with `storage` if its seal is damaged or gone. */
export async function neededBy(vault: Readable, seals: Seals, last: Sealed): Promise<Needed> {
  const chain = chainOf(seals, last);
  const needed: Needed = { layers: [], others: chain.map(objectOf) };
  for (const sealed of chain) {
    if (sealed.format === 1) {
      needed.layers.push(...sealed.disks.map(({ target }) => layerOfSeal(vault, sealed, target)));
      continue;
    }
    const { seal } = await fetchSeal(vault, sealed.object);
    if (seal.format !== 2 || seal.id !== sealed.id) throw damage('its seal was replaced');
    needed.others.push(storedAt(seal.id, seal.needs));
    for (const { target, lists } of seal.disks)
      for (const list of lists) needed.layers.push(layerOfList(vault, target, list));
  }
  return needed;
}

/** The layers that make up one disk of the last point of `chain`. */
export function layersOfDisk(chain: readonly Sealed[], { layers }: Needed, target: string): Layer[] {
  const disks = chain.map(({ disks: all }) => all.find((disk) => disk.target === target));
  const whole = disks.findLastIndex((disk) => disk?.isWhole !== false);
  if (disks[whole] === undefined) throw damage('a point that it builds on is missing');
  const ofDisk = layers.filter((layer) => layer.target === target);
  return chain.at(-1)?.format === 2 ? ofDisk : ofDisk.slice(whole - chain.length);
}

function layerOfSeal(vault: Readable, sealed: Sealed, target: string): Layer {
  const load = async (): Promise<StoredPart[]> => {
    const { seal } = await fetchSeal(vault, sealed.object);
    const disk = seal.format === 1 ? seal.disks.find((each) => each.target === target) : undefined;
    if (disk === undefined) throw damage('its seal was replaced');
    return [...disk.data, ...disk.hashes].map((part) => storedAt(sealed.id, part));
  };
  return {
    name: `${sealed.fingerprint} ${target}`,
    target,
    object: objectOf(sealed),
    isUsed: () => true,
    load,
  };
}

function layerOfList(vault: Readable, target: string, list: UsedList): Layer {
  const object = storedAt(list.of, list);
  const dropped = Buffer.from(list.dropped ?? '', 'base64');
  const read = (version: StoredObject): Promise<StoredPart[]> =>
    withSigned(vault.store, version, async (stored) => {
      if (sha256(stored) !== object.sha256) throw damage(`${object.name} is not the file that was written`);
      const { of, parts } = await decodeSigned(object.key, stored, vault.keys, listSchema);
      return parts.map((part) => storedAt(of, part));
    });
  return {
    name: object.key,
    target,
    object,
    list,
    isUsed: (index) => ((dropped[index >> 3] ?? 0) & (1 << (index & 7))) === 0,
    load: () => inAnyVersion(vault, object, read),
  };
}

/** In a copy of the vault, the version of an object has another ID. `read` rejects unless it gets what was written. */
export async function inAnyVersion<O extends ObjectVersion & { bytes: number }, T>(
  { store }: Pick<Vault, 'store'>,
  object: O,
  read: (version: O) => Promise<T>,
): Promise<T> {
  try {
    return await read(object);
  } catch (error) {
    if (isLost(error) || !(error instanceof MinimeError) || error.kind === 'cancelled') throw error;
    for await (const { key, version, bytes } of store.list(object.key)) {
      if (key !== object.key || bytes !== object.bytes || version === object.version) continue;
      try {
        return await read({ ...object, version });
      } catch (again) {
        if (!isDamage(again)) throw again;
      }
    }
    throw error;
  }
}

export const usedParts = async (layer: Layer): Promise<StoredPart[]> =>
  (await layer.load()).filter((_part, index) => layer.isUsed(index));
