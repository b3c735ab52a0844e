import { LRUCache } from 'lru-cache';
import { pointOfFile } from '../../../../../contract/backups/pointPlace.ts';
import { timeOf } from '../../../../../contract/backups/retention.ts';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { NewerError } from '../../../../../contract/stored/stored.ts';
import { parseKey } from '../../../../../vault/names.ts';
import { nameAt } from '../../repository/folder/folderDraft.ts';
import type { SigningKeys } from '../../repository/key.ts';
import { encodeManifest, type PointPlace, sha256, sign } from '../../repository/points/manifest.ts';
import { damaged } from '../../repository/points/points.ts';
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
  storedFor,
} from '../catalog/chains.ts';
import { cachedCatalog } from '../catalog/knownSeals.ts';
import { layersOfDisk, type Needed, neededBy } from '../catalog/layers.ts';
import type { Vault } from '../catalog/vault.ts';
import { damage } from '../format/damage.ts';
import { readOwnNote, writeOwnNote } from './notes.ts';
import { vaultDisk } from './vaultDisk.ts';
import { Verification } from './verification.ts';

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
      stored.set(uuid, storedFor(catalog.seals.values()));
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
  const pointWith = async ({ image, point }: StoredDisk): Promise<Shown & { needed: Needed }> => {
    const shown = await find({ uuid: pointOfFile(image.path)?.vm ?? '', name: point });
    const seals = new Map(shown.chain.map((seal) => [seal.fingerprint, seal]));
    return { ...shown, needed: await neededBy(vault, seals, shown.seal) };
  };
  const verifications = new WeakMap<object, Verification>();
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
      const found = (await fetchSeal(vault, seal.object)).seal.files.find(({ path }) => path === file);
      if (found === undefined) throw damage('its seal lacks it');
      return Buffer.from(found.base64, 'base64');
    },
    note: async (at, note, bytes) => {
      if (note === 'keep' || note === 'manifest.hmac' || bytes === null) throw notInVault(place);
      await writeOwnNote(vault, (await find(at)).seal, note, bytes);
    },
    sealOf: async (at) => {
      const { seal, chain, until } = await find(at);
      const download = storedFor(chain);
      return { until, isLocked: seal.isLocked, fingerprint: shortFingerprint(seal), download };
    },
    openDisk: async (disk) => {
      const { chain, needed } = await pointWith(disk);
      return vaultDisk(vault, layersOfDisk(chain, needed, disk.target), disk.size);
    },
    verify: async (disk, options) => {
      const { seal, chain, needed } = await pointWith(disk).catch((error: unknown) => {
        throw isDamage(error) ? damaged(disk.point, 'A seal', toErrorInfo(error).message) : error;
      });
      const { run = {} } = options;
      const verification = verifications.get(run) ?? new Verification(vault, seal.manifest.vm.uuid);
      verifications.set(run, verification);
      await verification.verify(disk, chain, needed, options);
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
