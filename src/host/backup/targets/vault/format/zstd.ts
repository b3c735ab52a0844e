import { MinimeError } from '../../../../../contract/errors.ts';
import { type Limit, shownLimit } from '../../../../../contract/limits.ts';
import { ownMemory } from '../../../images/deadBuffers.ts';
import { Thread } from '../../../images/jobs/workerThread.ts';
import { damage } from './damage.ts';
import { mostNativeBytes, NativeZstd } from './nativeZstd.ts';
import { type ZstdAnswer, type ZstdRequest } from './zstdWork.ts';

/** The text of `zstdThread.ts`. Only the host program has it. */
declare const VMCL_ZSTD_THREAD: string | undefined;

/** Level 3 saves another 4 %, and takes a tenth longer. */
const packLevel = 2;

let thread: Thread<ZstdRequest, ZstdAnswer> | undefined;
let starting: Promise<NativeZstd | undefined> | undefined;

async function inWebAssembly(request: ZstdRequest): Promise<ZstdAnswer> {
  if (typeof VMCL_ZSTD_THREAD !== 'string') return (await import('./zstdWork.ts')).carryOutZstd(request);
  thread ??= new Thread(VMCL_ZSTD_THREAD, () => {
    thread = undefined;
  });
  return thread.ask(request, ownMemory(request.bytes));
}

async function natively(bytes: number): Promise<NativeZstd | undefined> {
  if (typeof VMCL_ZSTD_THREAD !== 'string' || bytes > mostNativeBytes) return undefined;
  starting ??= NativeZstd.start();
  const native = await starting;
  return native?.hasEnded === false ? native : undefined;
}

/** `size`: that of the plain data. Without a level it unpacks. */
async function withZstd(given: Buffer, size: number, level?: number): Promise<Buffer | undefined> {
  const native = await natively(Math.max(given.length, size));
  if (native !== undefined) return await native.ask(given, level);
  const { bytes, error } = await inWebAssembly({ bytes: given, level });
  if (error !== undefined) throw new Error(error.message);
  return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Makes one frame. Frees `plain`. */
export async function pack(plain: Buffer): Promise<Buffer> {
  const frame = await withZstd(plain, plain.length, packLevel);
  if (frame === undefined)
    throw new MinimeError({
      kind: 'tool-failed',
      message: 'Data cannot be compressed.',
      remedy: 'The host may be short of memory. Try again.',
    });
  return frame;
}

/** Frees `frame`. */
export async function unpack(frame: Buffer, limit: Limit): Promise<Buffer> {
  // The library allocates whatever the frame states.
  if (statedSize(frame) > limit.value) throw damage(`it unpacks to more than ${shownLimit(limit)}`);
  const plain = await withZstd(frame, statedSize(frame));
  if (plain === undefined) throw damage('it cannot be unpacked');
  return plain;
}

/** RFC 8878, 3.1.1.1. Throws for kinds of frames that `pack` does not make. */
function statedSize(frame: Buffer): number {
  const descriptor = frame[4] ?? 0;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const bytes = [isSingleSegment ? 1 : 0, 2, 4][descriptor >> 6] ?? 0;
  if (
    frame.length < 6 + bytes ||
    frame.readUInt32LE(0) !== 0xfd2f_b528 ||
    (descriptor & 3) !== 0 ||
    bytes === 0
  )
    throw damage('it is no frame of zstd');
  return frame.readUIntLE(isSingleSegment ? 5 : 6, bytes) + (bytes === 2 ? 256 : 0);
}
