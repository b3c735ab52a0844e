// What a frame of zstd says about itself. Source: RFC 8878, 3.1.1.

const magic = 0xfd2f_b528;
const blockHeaderBytes = 3;
const repeatedByte = 1;

/** Undefined for anything but a frame that states its size and needs no dictionary, as Minime and QEMU make them. */
function headerOf(frame: Buffer): { size: number; end: number; hasChecksum: boolean } | undefined {
  const descriptor = frame[4] ?? 0;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const bytes = [isSingleSegment ? 1 : 0, 2, 4][descriptor >> 6] ?? 0;
  if (frame.length < 6 + bytes || frame.readUInt32LE(0) !== magic || (descriptor & 3) !== 0 || bytes === 0)
    return undefined;
  const at = isSingleSegment ? 5 : 6;
  const size = frame.readUIntLE(at, bytes) + (bytes === 2 ? 256 : 0);
  return { size, end: at + bytes, hasChecksum: (descriptor & 4) !== 0 };
}

/** The bytes that the frame unpacks to. */
export const statedSize = (frame: Buffer): number | undefined => headerOf(frame)?.size;

/** The frame with which these bytes begin, without what follows it. Undefined if there is none, or it is cut. */
export function firstFrame(bytes: Buffer): Buffer | undefined {
  const header = headerOf(bytes);
  if (header === undefined) return undefined;
  for (let at = header.end; at + blockHeaderBytes <= bytes.length;) {
    const block = bytes.readUIntLE(at, blockHeaderBytes);
    at += blockHeaderBytes + (((block >> 1) & 3) === repeatedByte ? 1 : block >> 3);
    if ((block & 1) === 0) continue;
    const end = at + (header.hasChecksum ? 4 : 0);
    return end <= bytes.length ? bytes.subarray(0, end) : undefined;
  }
  return undefined;
}
