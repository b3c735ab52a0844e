import { type Limit, shownLimit } from '../../../../../contract/limits.ts';
import { free } from '../../../images/deadBuffers.ts';
import { statedSize } from '../../../images/zstd/frameHeader.ts';
import { packEach, unpackEach } from '../../../images/zstd/zstd.ts';
import { damage } from './damage.ts';

/** Level 3 saves another 4 %, and takes a tenth longer. */
const packLevel = 2;

/** Makes one frame. Frees `plain`. */
export async function pack(plain: Buffer): Promise<Buffer> {
  const [frame = Buffer.alloc(0)] = await packEach([plain], packLevel);
  free(plain);
  return frame;
}

/** Frees `frame`. */
export async function unpack(frame: Buffer, limit: Limit): Promise<Buffer> {
  const size = statedSize(frame);
  if (size === undefined) throw damage('it is no frame of zstd');
  if (size > limit.value) throw damage(`it unpacks to more than ${shownLimit(limit)}`);
  const [plain] = await unpackEach([frame], size);
  free(frame);
  if (plain === undefined) throw damage('it cannot be unpacked');
  return plain;
}
