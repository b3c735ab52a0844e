import { createHash } from 'node:crypto';
import { openRegular } from '../../../../util/unfollowing.ts';

/** SHA-256 (hex) of a file that may be too large for memory. Rejects if the path is a link. */
export async function hashOfFile(path: string): Promise<string> {
  const file = await openRegular(path, 'r');
  const hash = createHash('sha256');
  for await (const chunk of file.createReadStream()) hash.update(chunk as Buffer);
  return hash.digest('hex');
}
