import { promisify } from 'node:util';
import { inflate } from 'node:zlib';
import { damagedFile, type SourceFile } from '../sourceFile.ts';
import { type GrainPlace, layoutOf, type SparseLayout, sector } from './sparseLayout.ts';

/**
 * Puts the bytes from `offset` on into `into`, and leaves alone those that it does not have. False if it has touched
 * none.
 */
export type Overlay = (into: Buffer, offset: number) => Promise<boolean>;

/** Consecutive bytes of a disk that are also consecutive in the file. */
interface Run {
  start: number;
  end: number;
  place: number | 'zeros';
}

/** A compressed grain begins with its sector in the disk, and its length. */
const markerBytes = 12;

async function inflated(
  file: SourceFile,
  { grainBytes }: SparseLayout,
  place: number,
  start: number,
): Promise<Buffer> {
  const marker = await file.read(place, markerBytes);
  const length = marker.readUInt32LE(8);
  const damaged = (): Error => damagedFile(file.name, `Its data for byte ${start} cannot be unpacked.`);
  if (Number(marker.readBigUInt64LE()) * sector !== start || length > 2 * grainBytes) throw damaged();
  const packed = await file.read(place + markerBytes, length);
  return await promisify(inflate)(packed, { maxOutputLength: grainBytes, chunkSize: grainBytes }).catch(() =>
    Promise.reject(damaged()),
  );
}

/** `size`: bytes, as the descriptor says. */
export async function sparseExtent(file: SourceFile, size: number): Promise<Overlay> {
  const layout = await layoutOf(file);
  const { grainBytes, grainsPerTable, entryBytes } = layout;
  if (layout.capacity < size) throw damagedFile(file.name, 'It holds less than its descriptor says.');
  const directoryBytes = Math.ceil(size / grainBytes / grainsPerTable) * entryBytes;
  const directory = file.part(file.name, layout.directory, directoryBytes);
  let page: { start: number; bytes: Promise<Buffer> } | undefined;

  async function tableAt(index: number): Promise<number | undefined> {
    const at = index * entryBytes;
    const start = at - (at % 4096);
    if (page?.start !== start)
      page = { start, bytes: directory.read(start, Math.min(4096, directoryBytes - start)) };
    return layout.tableAt((await page.bytes).subarray(at - start));
  }

  async function runsIn(from: number, to: number): Promise<Run[]> {
    const runs: Run[] = [];
    const add = (start: number, place: GrainPlace): void => {
      const last = runs.at(-1);
      if (place === undefined) return;
      const follows =
        last?.end === start && last.place === (place === 'zeros' ? place : place - start + last.start);
      if (follows && !layout.isCompressed) last.end += grainBytes;
      else runs.push({ start, end: start + grainBytes, place });
    };
    for (let grain = Math.floor(from / grainBytes); grain * grainBytes < to; ) {
      const first = grain % grainsPerTable;
      const count = Math.min(grainsPerTable - first, Math.ceil(to / grainBytes) - grain);
      const table = await tableAt(Math.floor(grain / grainsPerTable));
      if (table !== undefined) {
        const entries = await file.read(table + first * entryBytes, count * entryBytes);
        for (let index = 0; index < count; index++)
          add((grain + index) * grainBytes, layout.grainAt(entries.subarray(index * entryBytes)));
      }
      grain += count;
    }
    return runs;
  }

  return async (into, offset) => {
    const runs = await runsIn(offset, offset + into.length);
    for (const { start, end, place } of runs) {
      const skipped = Math.max(0, offset - start);
      const part = into.subarray(start + skipped - offset, end - offset);
      if (place === 'zeros') part.fill(0);
      else if (!layout.isCompressed) await file.readInto(part, place + skipped);
      else if ((await inflated(file, layout, place, start)).subarray(skipped).copy(part) < part.length)
        throw damagedFile(file.name, `Its data for byte ${start} is too short.`);
    }
    return runs.length > 0;
  };
}
