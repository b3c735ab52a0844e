import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { limits } from '../../../contract/limits.ts';
import { temporaryFor } from '../../../files/replaceFile.ts';
import { MiB } from '../../../util/units.ts';
import { formatBytes } from '../../../util/words.ts';
import { damagedFile, SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { writeAll } from '../images/rawImage.ts';
import { writeData } from './copyDisk.ts';
import type { Reading } from './foreignVm.ts';
import { mustHaveRoom } from './room.ts';

/** The chunks of a file, read where they are. */
export function joined(name: string, chunks: readonly SourceFile[]): SourceFile {
  const read = async (into: Buffer, at: number, length: number, position: number) => {
    let offset = position;
    for (const chunk of chunks) {
      const bytesRead = Math.min(length, chunk.size - offset);
      if (bytesRead > 0)
        return await chunk.readInto(into.subarray(at, at + bytesRead), offset).then(() => ({ bytesRead }));
      offset -= chunk.size;
    }
    return { bytesRead: 0 };
  };
  return new SourceFile(
    { read },
    name,
    chunks.reduce((sum, { size }) => sum + size, 0),
  );
}

async function* gunzipped(file: SourceFile, signal: AbortSignal): AsyncGenerator<Buffer> {
  try {
    // Every error also reaches the reader of the last stream.
    yield* pipeline(file.pieces(signal), createGunzip({ chunkSize: MiB }), () => undefined);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw String(code).startsWith('Z_') ? damagedFile(file.name, `gzip: ${message}.`) : error;
  }
}

/** More than any descriptor has. */
export const packedHeadBytes = limits.diskDescriptor.value + 1;

/** The first bytes within a gzip file. Writes nothing. */
export async function unpackedHead(file: SourceFile, signal: AbortSignal): Promise<Buffer> {
  let head = Buffer.alloc(0);
  for await (const piece of gunzipped(file, signal)) {
    head = Buffer.concat([head, piece]);
    if (head.length >= packedHeadBytes) break;
  }
  return head.subarray(0, packedHeadBytes);
}

export class NotYetUnpacked extends Error {}

/** A file of which only the beginning can be read. */
export function beginningWith(head: Buffer, name: string, size: number): SourceFile {
  const read = async (into: Buffer, at: number, length: number, position: number) => {
    if (position + length > head.length) throw new NotYetUnpacked();
    return { bytesRead: head.copy(into, at, position, position + length) };
  };
  return new SourceFile({ read }, name, size);
}

/** Unpacks up to `most` bytes into a sparse file without a name, which cannot be left behind. */
export async function unpacked<T>(
  packed: SourceFile,
  most: number,
  { signal, scratchFolder, onRead }: Reading,
  work: (file: SourceFile) => Promise<T>,
): Promise<T> {
  const path = temporaryFor(join(scratchFolder, 'import'));
  const file = await open(path, 'wx+', 0o600);
  try {
    await rm(path);
    let size = 0;
    for await (const piece of gunzipped(packed, signal)) {
      signal.throwIfAborted();
      if (size > most) throw damagedFile(packed.name, `It unpacks to more than ${formatBytes(most)}.`);
      await mustHaveRoom(scratchFolder);
      await writeData({ write: (at, data) => writeAll(file, at, data) }, size, piece);
      size += piece.length;
      // Shows that the storage still answers.
      onRead(0);
    }
    await file.truncate(size);
    return await work(new SourceFile(file, packed.name, size));
  } finally {
    await file.close();
  }
}
