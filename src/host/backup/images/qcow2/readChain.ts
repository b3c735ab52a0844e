import type { FileHandle } from 'node:fs/promises';
import { allSucceed } from '../../../../util/queue.ts';
import { copyBytes } from '../../../util/copyBytes.ts';
import { blockBytes, blockCount, type Extent } from '../blocks.ts';
import { allSubclusters, covered, type Entry, eachRun, noEntry } from './entries.ts';
import { unpackBlocks } from './frames.ts';
import { BadImage, entriesInPage, type Qcow2File } from './qcow2File.ts';
import { readSpans, type Wanted } from './readSpans.ts';

/*
 * QEMU unpacks a frame again for each gap between newer pieces, which makes an old chain eight times as slow to read. It also
 * locks the files, which would hold up the retention for as long as anyone reads. So Minime reads its own chains itself.
 */

/** One image of a chain. It is raw unless it has `tables`. */
export interface Layer {
  path: string;
  file: FileHandle;
  /** The size of its disk. Beyond that it reads as zeros, whatever lies below it. */
  size: number;
  tables?: Qcow2File | undefined;
}

/** The subclusters of a block that one layer supplies. Only the bytes of the block before `limit` count. */
interface Part extends Pick<Entry, 'place' | 'frameBytes' | 'data'> {
  layer: Layer;
  limit: number;
}

/** For each of these blocks, where its data is. The rest of it is zeros. `layers`: the topmost first. */
async function partsOf(layers: readonly Layer[], first: number, count: number): Promise<Part[][]> {
  const found: Part[][] = [];
  for (let block = first; block < first + count;) {
    const number = Math.floor(block / entriesInPage);
    const pages = await allSucceed(layers.map(({ tables }) => tables?.page(number)));
    for (const end = Math.min(first + count, (number + 1) * entriesInPage); block < end; block++)
      found.push(partsOfBlock(layers, pages, block));
  }
  return found;
}

function partsOfBlock(
  layers: readonly Layer[],
  pages: readonly (Buffer | undefined)[],
  block: number,
): Part[] {
  const parts: Part[] = [];
  let [open, limit] = [allSubclusters, blockBytes];
  for (const [index, layer] of layers.entries()) {
    limit = Math.min(limit, layer.size - block * blockBytes);
    if (open === 0 || limit <= 0) break;
    const page = pages[index];
    const entry =
      layer.tables === undefined
        ? { ...noEntry, place: block * blockBytes, data: allSubclusters }
        : page && layer.tables.entryIn(page, block);
    if (entry === undefined) continue;
    const data = entry.data & open;
    if (data !== 0) parts.push({ layer, limit, place: entry.place, frameBytes: entry.frameBytes, data });
    open &= ~covered(entry);
  }
  return parts;
}

const eachSpan = ({ data, limit }: Part, each: (start: number, end: number) => void): void =>
  eachRun(data, (start, end) => (start < limit ? each(start, Math.min(end, limit)) : undefined));

/** Fills `into` with the disk from the beginning of the block `first` on. Rejects with `BadImage`. */
export async function readChain(layers: readonly Layer[], first: number, into: Buffer): Promise<void> {
  const wanted = new Map<Layer, Wanted[]>(layers.map((layer) => [layer, []]));
  const frames: { part: Part; at: number; stored: Buffer }[] = [];
  for (const [index, parts] of (await partsOf(layers, first, blockCount(into.length))).entries()) {
    const at = index * blockBytes;
    const length = Math.min(blockBytes, into.length - at);
    const supplied = parts.reduce((mask, { data, limit }) => mask | (limit >= length ? data : 0), 0);
    if (supplied !== allSubclusters) into.fill(0, at, at + length);
    for (const whole of parts) {
      const part = { ...whole, limit: Math.min(whole.limit, length) };
      const want = (offset: number, bytes: Buffer): void =>
        void wanted.get(part.layer)?.push({ position: part.place + offset, into: bytes });
      if (part.frameBytes === 0)
        eachSpan(part, (start, end) => want(start, into.subarray(at + start, at + end)));
      else {
        const stored = Buffer.allocUnsafe(part.frameBytes);
        frames.push({ part, at, stored });
        want(0, stored);
      }
    }
  }
  await allSucceed([...wanted].map(([{ file }, spans]) => readSpans(file, spans)));
  const blocks = await unpackBlocks(frames.map(({ stored }) => stored));
  for (const [index, { part, at }] of frames.entries()) {
    const block = blocks[index];
    if (block === undefined)
      throw new BadImage(
        part.layer.path,
        `the 64 KiB from byte ${first * blockBytes + at} on cannot be unpacked`,
      );
    eachSpan(part, (start, end) => copyBytes(block.subarray(start, end), into, at + start));
  }
}

/** Where the disk may hold anything but zeros, in whole blocks. */
export async function allocationOf(
  layers: readonly Layer[],
  first: number,
  count: number,
): Promise<Extent[]> {
  const extents: Extent[] = [];
  const add = (blocks: number, wanted: boolean): void => {
    const last = extents.at(-1);
    if (last?.wanted === wanted) last.length += blocks * blockBytes;
    else extents.push({ length: blocks * blockBytes, wanted });
  };
  for (let block = first; block < first + count;) {
    const number = Math.floor(block / entriesInPage);
    const blocks = Math.min(first + count, (number + 1) * entriesInPage) - block;
    if (layers.every(({ tables }) => tables !== undefined && tables.page(number) === undefined))
      add(blocks, false);
    else for (const parts of await partsOf(layers, block, blocks)) add(1, parts.length > 0);
    block += blocks;
  }
  return extents;
}
