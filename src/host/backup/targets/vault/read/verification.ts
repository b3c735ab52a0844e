import pMap from 'p-map';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { progressOf, readChecked } from '../../repository/images/readChecked.ts';
import { damaged } from '../../repository/points/points.ts';
import type { StoredDisk, VerifyOptions } from '../../repository/repository.ts';
import { isDamage } from '../../repository/trouble.ts';
import { bytesIn, type Sealed } from '../catalog/chains.ts';
import { type Layer, layersOfDisk, type Needed, type StoredObject } from '../catalog/layers.ts';
import { markDamaged, unmarkDamaged } from '../catalog/upkeep.ts';
import type { Vault } from '../catalog/vault.ts';
import { isAsWritten } from './openPart.ts';
import { vaultDisk } from './vaultDisk.ts';

const objectsAtOnce = 6;
/** If more objects of a disk are damaged, one mark on each of its lists stands for them. */
const mostMarks = 100;

/** Without its mark, later copies go on building on the damage, so the admin must hear of that too. */
function notMarked(found: unknown, refusal: unknown): MinimeError {
  const info = toErrorInfo(found);
  const consequence = 'The damage could not be marked in the vault, so verify again before the next copy.';
  return new MinimeError({
    ...info,
    message: `${info.message} ${consequence} ${toErrorInfo(refusal).message}`,
  });
}

/**
 * Verifies points of one VM, the latest first, and downloads each object once. Each disk is put together once, and its blocks
 * compared with their hashes. The other points are good if all their objects are what was written.
 */
export class Verification {
  readonly #vault: Vault;
  readonly #uuid: string;
  /** By key: whether the object is what was written. */
  readonly #verdicts = new Map<string, boolean>();
  /** The disks that were put together without a fault. */
  readonly #assembled = new Set<string>();
  readonly #parts = new Map<string, Promise<StoredObject[]>>();

  constructor(vault: Vault, uuid: string) {
    this.#vault = vault;
    this.#uuid = uuid;
  }

  /** Rejects with `storage` if the disk is damaged, and tells all hosts which objects are. */
  async verify(
    disk: StoredDisk,
    chain: readonly Sealed[],
    needed: Needed,
    options: VerifyOptions,
  ): Promise<void> {
    const layers = layersOfDisk(chain, needed, disk.target);
    // A new host has no cache, so the seals count too.
    const objects = [...needed.others, ...(await this.#objectsOf(layers))];
    const isSound = objects.every(({ key }) => this.#verdicts.get(key) !== false);
    const assembles = isSound && !this.#assembled.has(disk.target);
    const fault = assembles ? await this.#assemble(disk, layers, options) : undefined;
    await this.#compare(
      objects,
      assembles ? { ...options, onRead: () => options.onRead(0) } : options,
      disk.size,
    );
    const bad = objects.filter(({ key }) => this.#verdicts.get(key) === false).map(({ key }) => key);
    if (fault === undefined && bad.length === 0) {
      const points = chain.flatMap(({ format, id }) => (format === 1 ? id : []));
      const good = objects.map(({ key }) => key);
      // An earlier release has marked the point for any of its disks.
      const isLastDisk =
        chain.at(-1)?.disks.at(-1)?.target === disk.target && ![...this.#verdicts.values()].includes(false);
      return await unmarkDamaged(this.#vault, this.#uuid, { good, points: isLastDisk ? points : [] });
    }
    const marked = bad.length > 0 && bad.length <= mostMarks ? bad : layers.map(({ object }) => object.key);
    const found =
      fault ?? damaged(disk.point, `The disk ${disk.target}`, `${bad[0]} is not what was written`);
    await markDamaged(this.#vault, this.#uuid, marked).catch((error: unknown) => {
      throw notMarked(found, error);
    });
    throw found;
  }

  async #objectsOf(layers: readonly Layer[]): Promise<StoredObject[]> {
    const objectsOf = async (layer: Layer): Promise<StoredObject[]> => {
      const loading = this.#parts.get(layer.name) ?? layer.load();
      this.#parts.set(layer.name, loading);
      try {
        const parts = (await loading).filter((_part, index) => layer.isUsed(index));
        this.#verdicts.set(layer.object.key, true);
        return [layer.object, ...parts];
      } catch (error) {
        if (!isDamage(error)) throw error;
        this.#verdicts.set(layer.object.key, false);
        return [layer.object];
      }
    };
    return (await pMap(layers, objectsOf, { concurrency: 16 })).flat();
  }

  /** Resolves with the damage that it has found. */
  async #assemble(
    disk: StoredDisk,
    layers: readonly Layer[],
    { signal, onRead }: VerifyOptions,
  ): Promise<unknown> {
    const onWhole = ({ key }: StoredObject): void => void this.#verdicts.set(key, true);
    const repository = { openDisk: async () => vaultDisk(this.#vault, layers, disk.size, onWhole) };
    try {
      await readChecked(
        { repository, signal },
        disk,
        { write: async () => undefined },
        { onRead: progressOf(onRead) },
      );
      this.#assembled.add(disk.target);
      return undefined;
    } catch (error) {
      if (!isDamage(error)) throw error;
      return error;
    }
  }

  /** Downloads those that have no verdict yet. Their progress counts as that of a disk of this size. */
  async #compare(
    objects: readonly StoredObject[],
    { signal, onRead }: VerifyOptions,
    size: number,
  ): Promise<void> {
    const open = objects.filter(({ key }) => !this.#verdicts.has(key));
    const scale = size / bytesIn(open);
    const compare = async (object: StoredObject): Promise<void> => {
      const isGood = await isAsWritten(this.#vault, object, (bytes) => {
        signal.throwIfAborted();
        onRead(Math.floor(bytes * scale));
      });
      this.#verdicts.set(object.key, isGood);
    };
    await pMap(open, compare, { concurrency: objectsAtOnce });
  }
}
