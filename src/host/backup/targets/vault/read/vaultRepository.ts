import { LRUCache } from 'lru-cache';
import pMap from 'p-map';
import { pointOfFile } from '../../../../../contract/backups/pointPlace.ts';
import { timeOf } from '../../../../../contract/backups/retention.ts';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { NewerError } from '../../../../../contract/stored/stored.ts';
import { parseKey } from '../../../../../vault/names.ts';
import { nameAt } from '../../repository/folder/folderDraft.ts';
import { progressOf, readChecked } from '../../repository/images/readChecked.ts';
import type { SigningKeys } from '../../repository/key.ts';
import { encodeManifest, type PointPlace, sha256, sign } from '../../repository/points/manifest.ts';
import { damaged } from '../../repository/points/points.ts';
import { readVerified } from '../../repository/points/verified.ts';
import {
  notes,
  notInVault,
  type ReadableRepository,
  type Repository,
  type Room,
  type StoredDisk,
} from '../../repository/repository.ts';
import { isDamage } from '../../repository/trouble.ts';
import { type Catalog, fetchSeal, vmsIn } from '../catalog/catalog.ts';
import {
  chainOf,
  pointsIn,
  provenDates,
  provenIn,
  type Sealed,
  type SealedPoint,
  shortFingerprint,
  storedBy,
} from '../catalog/chains.ts';
import { cachedCatalog } from '../catalog/knownSeals.ts';
import { markDamaged, unmarkDamaged } from '../catalog/upkeep.ts';
import type { Vault } from '../catalog/vault.ts';
import { damage } from '../format/damage.ts';
import { readOwnNote, writeOwnNote } from './notes.ts';
import { vaultDisk } from './vaultDisk.ts';

interface Shown {
  seal: SealedPoint;
  chain: Sealed[];
  isProven: boolean;
  until: number;
}

/** Shows a vault as a repository. Its proven points appear as signed with `keys`, the others as those of a stranger. */
export function vaultRepository(
  vault: Vault,
  keys: SigningKeys,
): ReadableRepository & Pick<Repository, 'room'> {
  const { store, place } = vault;
  const stored = new Map<string, number>();

  const known = new LRUCache<string, Map<string, Shown | MinimeError>>({ max: 4 });
  const pointsOf = async (uuid: string): Promise<Map<string, Shown | MinimeError>> => {
    const read = async (): Promise<Catalog> => {
      const catalog = await cachedCatalog(vault, uuid);
      stored.set(
        uuid,
        pointsIn(catalog.seals).reduce((sum, seal) => sum + storedBy(seal), 0),
      );
      return catalog;
    };
    const points = known.get(uuid) ?? byName(vault, await read());
    known.set(uuid, points);
    return points;
  };
  const find = async ({ uuid, name }: PointPlace): Promise<Shown> => {
    const found = (await pointsOf(uuid)).get(name) ?? damaged(name, 'The seal', 'it is gone');
    if (found instanceof MinimeError) throw found;
    return found;
  };
  const pointWith = ({ image, point }: StoredDisk): Promise<Shown> =>
    find({ uuid: pointOfFile(image.path)?.vm ?? '', name: point });
  const repository: ReadableRepository = {
    id: sha256(Buffer.from(vault.keys.sheetRecipient)).slice(0, 16),
    folder: place,
    name: place,
    address: place,
    isHere: false,
    vms: () => vmsIn(store),
    pointNames: async (uuid) => [...(await pointsOf(uuid)).keys()].sort(),
    read: async (at, file) => {
      const { seal, isProven } = await find(at);
      const number = (await repository.pointNames(at.uuid)).indexOf(at.name) + 1;
      const manifest = (): Buffer => encodeManifest({ ...seal.manifest, name: at.name, number });
      if (file === 'manifest.json') return manifest();
      if (file === 'manifest.hmac') {
        if (!isProven) throw unproven(at, seal);
        return Buffer.from(sign(manifest(), keys[0]));
      }
      if (notes.some((note) => note === file)) return await readOwnNote(vault, seal, file);
      const found = (await fetchSeal(vault, seal.object)).files.find(({ path }) => path === file);
      if (found === undefined) throw damage('its seal lacks it');
      return Buffer.from(found.base64, 'base64');
    },
    note: async (at, note, bytes) => {
      if (note === 'keep' || note === 'manifest.hmac' || bytes === null) throw notInVault(place);
      const { seal } = await find(at);
      await writeOwnNote(vault, seal, note, bytes);
      if (note === 'verified.json' && (await readVerified(repository, at))?.problems.length === 0)
        await unmarkDamaged(vault, seal);
    },
    sealOf: async (at) => {
      const { seal, chain, until } = await find(at);
      const download = chain.reduce((sum, each) => sum + storedBy(each), 0);
      return { until, isLocked: seal.isLocked, fingerprint: shortFingerprint(seal), download };
    },
    openDisk: async (disk) => vaultDisk(vault, (await pointWith(disk)).chain, disk),
    verify: async (disk, { signal, onRead }) => {
      const { seal, chain } = await pointWith(disk);
      try {
        // A new host would not have them in its cache.
        await pMap(chain, ({ object }) => fetchSeal(vault, object), { concurrency: 4 }).catch(
          (error: unknown) => {
            throw isDamage(error) ? damaged(disk.point, 'A seal', toErrorInfo(error).message) : error;
          },
        );
        await readChecked(
          { repository, signal },
          disk,
          { write: async () => undefined },
          { onRead: progressOf(onRead) },
        );
      } catch (error) {
        if (isDamage(error)) await markDamaged(vault, seal).catch(() => undefined);
        throw error;
      }
    },
  };
  // It counts the VMs that were listed.
  const room = async (): Promise<Room> => ({
    size: [...stored.values()].reduce((sum, bytes) => sum + bytes, 0),
    free: 0,
    clones: false,
  });
  return { ...repository, room };
}

/** Several points may claim one name. The latest proven one gets it, the others the free seconds before it. */
function byName(vault: Vault, { seals, unusable }: Catalog): Map<string, Shown | MinimeError> {
  const proven = provenIn(seals, vault);
  const dates = provenDates(seals, proven);

  const points = new Map<string, Shown | MinimeError>();
  const add = (claimed: string, point: Shown | MinimeError): void => {
    let time = timeOf(claimed);
    while (points.has(nameAt(time))) time -= 1000;
    points.set(nameAt(time), point);
  };
  const provenFirst = (one: Sealed, other: Sealed): number =>
    Number(proven.has(other)) - Number(proven.has(one));
  for (const seal of pointsIn(seals).reverse().sort(provenFirst)) {
    const { name } = seal.manifest;
    const chain = chainOf(seals, seal);
    const isWhole = chain[0]?.base === null;
    add(
      name,
      isWhole
        ? { seal, chain, isProven: proven.has(seal), until: dates.get(seal) ?? 0 }
        : damaged(name, 'The chain', 'a point that it builds on is missing'),
    );
  }
  for (const [key, error] of unusable) {
    const message = `The seal ${key} cannot be used: ${error.message.replace(/\.$/, '')}.`;
    add(
      parseKey(key)?.point ?? '',
      error instanceof NewerError ? error : new MinimeError({ ...error.info, message }),
    );
  }
  return points;
}

const unproven = ({ name }: PointPlace, seal: Sealed): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The restore point ${name} (fingerprint ${shortFingerprint(seal)}) may be the intruder's: nothing proves that it is older.`,
    remedy: 'With --any-key, restore only its disks. A forged definition would give root on this host.',
  });
