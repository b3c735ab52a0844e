import { MinimeError } from '../../../../contract/errors.ts';
import { ownMemory } from '../deadBuffers.ts';
import { Thread } from '../jobs/workerThread.ts';
import { mostNativeBytes, NativeZstd } from './nativeZstd.ts';
import type { ZstdAnswer, ZstdRequest } from './zstdWork.ts';

/** The text of `zstdThread.ts`. Only the host program has it. */
declare const VMCL_ZSTD_THREAD: string | undefined;

let thread: Thread<ZstdRequest, ZstdAnswer> | undefined;
let starting: Promise<NativeZstd | undefined> | undefined;

async function inWebAssembly({ parts, level }: ZstdRequest): Promise<ZstdAnswer> {
  if (typeof VMCL_ZSTD_THREAD !== 'string')
    return (await import('./zstdWork.ts')).carryOutZstd({ parts, level });
  thread ??= new Thread(VMCL_ZSTD_THREAD, () => {
    thread = undefined;
  });
  // The thread would otherwise get a copy of all the memory behind each part.
  const copies = parts.map((part) => new Uint8Array(part));
  return thread.ask({ parts: copies, level }, copies.flatMap(ownMemory));
}

async function natively(bytes: number): Promise<NativeZstd | undefined> {
  if (typeof VMCL_ZSTD_THREAD !== 'string' || bytes > mostNativeBytes) return undefined;
  starting ??= NativeZstd.start();
  const native = await starting;
  return native?.hasEnded === false ? native : undefined;
}

const bytesIn = (parts: readonly Buffer[]): number => parts.reduce((sum, { length }) => sum + length, 0);

async function withZstd(
  parts: Buffer[],
  plainBytes: number,
  level?: number,
): Promise<(Buffer | undefined)[]> {
  const native = await natively(Math.max(bytesIn(parts), plainBytes));
  if (native !== undefined) return await native.ask(parts, level);
  const { made = [], error } = await inWebAssembly({ parts, level });
  if (error !== undefined) throw new Error(error.message);
  return made.map((bytes) => bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
}

/** Makes a frame of each part. It is quickest with about 1 MiB in all. */
export async function packEach(parts: Buffer[], level: number): Promise<Buffer[]> {
  return (await withZstd(parts, 0, level)).map((frame) => {
    if (frame !== undefined) return frame;
    throw new MinimeError({
      kind: 'tool-failed',
      message: 'Data cannot be compressed.',
      remedy: 'The host may be short of memory. Try again.',
    });
  });
}

/**
 * The result for a damaged frame is undefined. `plainBytes`: the sum of their `statedSize`, which the caller must have
 * checked, since the library allocates whatever a frame states.
 */
export const unpackEach = (frames: Buffer[], plainBytes: number): Promise<(Buffer | undefined)[]> =>
  withZstd(frames, plainBytes);
