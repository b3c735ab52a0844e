import pMap from 'p-map';
import { type VaultKeys } from '../../../../../contract/backups/vault.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { limits } from '../../../../../contract/limits.ts';
import { NewerError } from '../../../../../contract/stored/stored.ts';
import { parseKey, sealsFolder } from '../../../../../vault/names.ts';
import { type Listed, type ObjectStore } from '../../../../../vault/objectStore.ts';
import { sha256 } from '../../repository/points/manifest.ts';
import { isDamage, isLost } from '../../repository/trouble.ts';
import { decodeSeal, type Seal } from '../format/seal.ts';
import { periodOf, withSigned } from '../format/signed.ts';
import { type Sealed, type Seals, sealedOf } from './chains.ts';
import { type Vault } from './vault.ts';

/** What a vault has of one VM. */
export interface Catalog {
  seals: Seals;
  /** By key: seals of which no version can be used. */
  unusable: Map<string, MinimeError>;
  /** When the last of these was written. */
  unusableAt: number;
  /** True if one of them may be good all the same, and need others. */
  isUnsure: boolean;
  /** By key: why the store did not give us a seal. That says nothing about the seal. */
  refused: Map<string, MinimeError>;
}

type Readable = Pick<Vault, 'store' | 'keys'>;

export async function vmsIn(store: ObjectStore): Promise<string[]> {
  const uuids = new Set<string>();
  for await (const { key, isMarker } of store.list(sealsFolder)) {
    const uuid = parseKey(key)?.uuid;
    if (uuid !== undefined && !isMarker) uuids.add(uuid);
  }
  return [...uuids].sort();
}

/** `seal`: all of it. */
export function fetchSeal(
  { store, keys }: { store: Pick<ObjectStore, 'get'>; keys: VaultKeys },
  object: Listed,
): Promise<{ seal: Seal; sealed: Sealed }> {
  return withSigned(store, object, async (stored) => {
    const seal = await decodeSeal(object.key, stored, keys);
    return {
      seal,
      sealed: sealedOf(seal, { period: periodOf(object.key), fingerprint: sha256(stored), object }),
    };
  });
}

/** False for trouble that says nothing about one object. An intruder can also write objects that the store refuses to give us. */
export const isBadObject = (error: unknown): error is MinimeError =>
  error instanceof MinimeError && !isLost(error) && error.kind !== 'cancelled';

const identityOf = ({ key, version, bytes, etag }: Listed): string => `${key} ${version} ${bytes} ${etag}`;

/** Tries every version of every seal, so that nothing which was written over one hides it. `known` ones are not fetched again. */
export async function readCatalog(
  vault: Readable,
  uuid: string,
  known: readonly Sealed[] = [],
): Promise<Catalog> {
  const cached = new Map(known.map((seal) => [identityOf(seal.object), seal]));
  const found = new Map<string, Sealed>();
  const others: Omit<Catalog, 'seals'> = {
    unusable: new Map(),
    unusableAt: 0,
    isUnsure: false,
    refused: new Map(),
  };
  const get: ObjectStore['get'] = (...given) =>
    vault.store.get(...given).catch((error: unknown) => {
      others.isUnsure = true;
      if (isBadObject(error) && !isDamage(error) && others.refused.size < limits.vaultJunk.value)
        others.refused.set(given[0].key, error);
      throw error;
    });
  const read = async (object: Listed): Promise<void> => {
    if (object.isMarker || parseKey(object.key) === undefined) return;
    try {
      const seal = {
        ...(cached.get(identityOf(object)) ??
          (await fetchSeal({ keys: vault.keys, store: { get } }, object)).sealed),
        object,
      };
      const twin = found.get(seal.fingerprint);
      if (twin === undefined || object.at < twin.object.at) found.set(seal.fingerprint, seal);
    } catch (error) {
      if (!isBadObject(error)) throw error;
      others.unusableAt = Math.max(others.unusableAt, object.at);
      others.isUnsure ||= error instanceof NewerError;
      if (others.unusable.size < limits.vaultJunk.value) others.unusable.set(object.key, error);
    }
  };
  await pMap(vault.store.list(`${sealsFolder}${uuid}/`), read, { concurrency: 8 });
  for (const { object } of found.values())
    for (const bad of [others.unusable, others.refused]) bad.delete(object.key);
  const sorted = [...found].sort(
    ([, one], [, other]) =>
      one.period - other.period || one.number - other.number || (one.id < other.id ? -1 : 1),
  );
  return { ...others, seals: new Map(sorted) };
}
