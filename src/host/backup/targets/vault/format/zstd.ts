import { MinimeError } from '../../../../../contract/errors.ts';
import { type Limit, shownLimit } from '../../../../../contract/limits.ts';
import { MiB } from '../../../../../util/units.ts';
import { Thread } from '../../../images/jobs/workerThread.ts';
import { damage } from './damage.ts';
import { ownMemory } from './memory.ts';
import { type ZstdAnswer, type ZstdOrder } from './zstdWork.ts';

/** The text of `zstdThread.ts`. Only the host program has it. */
declare const VMCL_ZSTD_THREAD: string | undefined;

/** Together they pack about 180 MiB/s. Each costs some 20 MB. */
const mostThreads = 2;
const running = new Set<Thread<ZstdOrder, ZstdAnswer>>();

/** A second thread starts only for much to pack. One unpacks as fast as the main thread checks and writes. */
function inThread(code: string, order: ZstdOrder): Promise<ZstdAnswer> {
  let [thread] = [...running].sort((one, other) => one.waiting.length - other.waiting.length);
  if (
    thread === undefined ||
    (thread.waiting.length > 2 && order.packs && order.bytes.length > MiB / 2 && running.size < mostThreads)
  ) {
    const started: Thread<ZstdOrder, ZstdAnswer> = new Thread(code, () => running.delete(started));
    running.add(started);
    thread = started;
  }
  return thread.order(order, ownMemory(order.bytes));
}

async function withZstd(order: ZstdOrder): Promise<Buffer | undefined> {
  const { bytes } = await (typeof VMCL_ZSTD_THREAD === 'string'
    ? inThread(VMCL_ZSTD_THREAD, order)
    : (await import('./zstdWork.ts')).carryOutZstd(order));
  return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Makes one frame. Frees `plain`. */
export async function pack(plain: Buffer): Promise<Buffer> {
  const frame = await withZstd({ bytes: plain, packs: true });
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
  const plain = await withZstd({ bytes: frame, packs: false });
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
