import type { FileHandle } from 'node:fs/promises';
import { allSucceed } from '../../../../util/queue.ts';
import { readAll } from '../rawImage.ts';

export interface Wanted {
  position: number;
  into: Buffer;
}

/** Reading this much in vain costs less than another call. */
const longestGap = 32 * 1024;
/** IOV_MAX of Linux. */
const mostBuffers = 1024;
/** All calls fill it, and nobody reads it. */
const gap = Buffer.allocUnsafeSlow(longestGap);

/** Reads many parts of a file, with one call for those that are close. What lies beyond its end reads as zeros. */
export async function readSpans(file: FileHandle, wanted: Wanted[]): Promise<void> {
  const calls: { position: number; end: number; buffers: Buffer[]; parts: Wanted[] }[] = [];
  for (const part of wanted.sort((one, other) => one.position - other.position)) {
    let call = calls.at(-1);
    const distance = part.position - (call?.end ?? 0);
    if (
      call === undefined ||
      distance < 0 ||
      distance > longestGap ||
      call.buffers.length + 2 > mostBuffers
    ) {
      call = { position: part.position, end: 0, buffers: [], parts: [] };
      calls.push(call);
    } else if (distance > 0) call.buffers.push(gap.subarray(0, distance));
    call.buffers.push(part.into);
    call.parts.push(part);
    call.end = part.position + part.into.length;
  }
  await allSucceed(
    calls.map(async ({ position, end, buffers, parts }) => {
      const { bytesRead } = await file.readv(buffers, position);
      for (const part of bytesRead === end - position ? [] : parts)
        await readAll(file, part.position, part.into);
    }),
  );
}
