import { promisify } from 'node:util';
import { inflate } from 'node:zlib';
import { damagedFile, type SourceFile } from './sourceFile.ts';
import { type GrainPlace, layoutOf, type SparseLayout, sector } from './sparseLayout.ts';

/** Where bytes of a disk are. `packed`: in a compressed grain, which `unpack` returns from the start of the run on. */
export type Run = { start: number; end: number } & (
  | { kind: 'zeros' }
  | { kind: 'plain'; file: SourceFile; offset: number }
  | { kind: 'packed'; unpack(): Promise<Buffer> }
);

/** The runs between two bytes, cut to them. What lies in none was never written. */
export type RunsIn = (from: number, to: number) => Promise<Run[]>;

/** Consecutive grains that are also consecutive in the file. */
interface Grains {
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
export async function sparseExtent(file: SourceFile, size: number): Promise<RunsIn> {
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

  async function grainsIn(from: number, to: number): Promise<Grains[]> {
    const runs: Grains[] = [];
    const add = (start: number, place: GrainPlace): void => {
      const last = runs.at(-1);
      if (place === undefined) return;
      const follows =
        last?.end === start && last.place === (place === 'zeros' ? place : place - start + last.start);
      if (follows && !layout.isCompressed) last.end += grainBytes;
      else runs.push({ start, end: start + grainBytes, place });
    };
    for (let grain = Math.floor(from / grainBytes); grain * grainBytes < to;) {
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

  return async (from, to) =>
    (await grainsIn(from, to)).map(({ start: first, end: last, place }): Run => {
      const start = Math.max(first, from);
      const end = Math.min(last, to);
      if (place === 'zeros') return { start, end, kind: 'zeros' };
      if (!layout.isCompressed) return { start, end, kind: 'plain', file, offset: place + start - first };
      const unpack = async (): Promise<Buffer> => {
        const grain = await inflated(file, layout, place, first);
        if (grain.length >= end - first) return grain.subarray(start - first);
        throw damagedFile(file.name, `Its data for byte ${first} is too short.`);
      };
      return { start, end, kind: 'packed', unpack };
    });
}
