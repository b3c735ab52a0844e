import { MinimeError } from '../../../../../contract/errors.ts';
import { type Limit, limits } from '../../../../../contract/limits.ts';
import { readBounded, readWithin } from '../../../../util/readBounded.ts';
import { openRegular } from '../../../../util/unfollowing.ts';

/** The manifest of a VM with a few disks is smaller. */
const usualBytes = 64 * 1024;

/**
 * Reads the file of a restore point that is called `file` there. Rejects with `storage` past its limit: anyone who
 * can write to the repository could otherwise use up the memory of all hosts.
 */
export async function readSmall(path: string, file: string): Promise<Buffer> {
  const limit = limitOf(file);
  if (file.endsWith('.json')) {
    const usual = await readBounded(path, usualBytes);
    if (usual !== undefined) return usual;
    await refuseHoles(path, limit);
  }
  return await readWithin(path, limit);
}

function limitOf(file: string): Limit {
  if (file === 'keep' || file === 'manifest.hmac') return limits.repositoryMark;
  return /^(nvram|tpm)/.test(file) ? limits.pointStateFile : limits.pointFile;
}

/** JSON has no zero bytes. Sparse files cost their writer nothing, and reading hundreds of them would take long. */
async function refuseHoles(path: string, limit: Limit): Promise<void> {
  const file = await openRegular(path, 'r');
  try {
    if ((await file.stat()).size > limit.value) return;
    const { buffer, bytesRead } = await file.read(Buffer.alloc(usualBytes), 0, usualBytes, 0);
    if (!buffer.subarray(0, bytesRead).includes(0)) return;
    throw new MinimeError({
      kind: 'storage',
      message: `${path} is no text, so it is not what was written there.`,
    });
  } finally {
    await file.close();
  }
}
