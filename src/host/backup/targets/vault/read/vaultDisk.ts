import pMap from 'p-map';
import { hashBytes } from '../../../images/blocks.ts';
import { jobBlocks } from '../../../images/jobs/job.ts';
import type { DiskReader } from '../../repository/repository.ts';
import { isDamage } from '../../repository/trouble.ts';
import { isOfHashes, type Layer, type Readable, type StoredPart, usedParts } from '../catalog/layers.ts';
import { PartReader } from './partReader.ts';

/** `fill(0)` takes ten times as long on memory that threads share. */
const zeros = Buffer.alloc(4096);

/** Each night has a list, and most are a kilobyte long. */
const listsAtOnce = 64;

/** A disk of this size, with the parts of these layers applied in turn. `onWhole`: see `PartReader`. */
export function vaultDisk(
  vault: Readable,
  layers: readonly Layer[],
  size: number,
  onWhole?: PartReader['onWhole'],
): DiskReader {
  let skipsDamage = false;
  let opened: Promise<Record<'data' | 'hashes', PartReader>> | undefined;
  const partsOf = (layer: Layer): Promise<StoredPart[]> =>
    usedParts(layer).then(
      (parts) => parts.map(({ samples: _samples, ...part }) => part),
      (error: unknown) => (skipsDamage && isDamage(error) ? [] : Promise.reject(error)),
    );
  const open = async (): Promise<Record<'data' | 'hashes', PartReader>> => {
    const parts = (await pMap(layers, partsOf, { concurrency: listsAtOnce })).flat();
    const readerOf = (areHashes: boolean): PartReader => {
      const own = parts.filter((part) => isOfHashes(part) === areHashes);
      return Object.assign(new PartReader(vault, own), { skipsDamage }, onWhole && { onWhole });
    };
    return { data: readerOf(false), hashes: readerOf(true) };
  };
  const readers = (): ReturnType<typeof open> => {
    opened ??= open().catch((error: unknown) => {
      // The store may work again.
      opened = undefined;
      throw error;
    });
    return opened;
  };
  /** A read reports why the lists cannot be loaded. */
  const ifOpen = async (use: (reader: PartReader) => void): Promise<void> =>
    Object.values((await opened?.catch(() => undefined)) ?? {}).forEach(use);
  return {
    size,
    pace: { lanes: 3, inRequest: jobBlocks, hasOwnThreads: true },
    expect: (ranges) =>
      void readers().then(
        ({ data }) => data.expect(ranges),
        () => undefined,
      ),
    skipDamage: () => {
      skipsDamage = true;
      void ifOpen((reader) => Object.assign(reader, { skipsDamage }));
    },
    read: async (offset, length, into) =>
      (await readers()).data.fill(offset, into?.subarray(0, length).fill(zeros) ?? Buffer.alloc(length)),
    hashes: async (first, count) =>
      (await readers()).hashes.fill(first * hashBytes, Buffer.alloc(count * hashBytes)),
    close: () => ifOpen((reader) => reader.close()),
  };
}
