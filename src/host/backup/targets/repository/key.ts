import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { readClusterKey } from '../../../adapters/linux/hostConfig.ts';
import type { Host } from '../../../host.ts';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { mkdir } from '../../../util/files.ts';
import { readIfExists } from '../../../util/filesIfThere.ts';

/** The first key signs new restore points. Points signed by any of them are trusted. */
export type SigningKeys = readonly [Buffer, ...Buffer[]];

/**
 * The key of the cluster, and the key that this host created for itself if it made backups before it joined a
 * cluster.
 */
export async function signingKeys(host: Host): Promise<SigningKeys> {
  const path = join(host.paths.state, 'backup.key');
  if ((await host.config()) !== undefined) {
    const own = (await readIfExists(path)) === undefined ? [] : [await readClusterKey(path)];
    return [await host.clusterKey(), ...own];
  }
  if ((await readIfExists(path)) !== undefined) return [await readClusterKey(path)];
  return await host.exclusively('backup-key', async () => {
    if ((await readIfExists(path)) === undefined) {
      await mkdir(host.paths.state, { recursive: true, mode: 0o755 });
      await writeAtomically(path, `${randomBytes(32).toString('hex')}\n`);
    }
    return [await readClusterKey(path)];
  });
}
