import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import type { DiskKey } from './signedFile.ts';

/**
 * Undefined while the disk is not mounted here. Rejects with `not-found` if this host belongs to no cluster.
 */
export async function ownDisk(host: Host): Promise<DiskKey | undefined> {
  const config = await host.config();
  if (config === undefined) {
    throw new MinimeError({ kind: 'not-found', message: 'This host belongs to no cluster of Minime.' });
  }
  return await diskOf(host, config.nodeName);
}

/** Undefined while the quorum disk of `home` is not mounted here. */
export async function diskOf(host: Host, home: string): Promise<DiskKey | undefined> {
  const config = await host.config();
  const disk = (await host.quorumDisks.mounted()).find((one) => one.home === home);
  if (config === undefined || disk === undefined) return undefined;
  return { folder: disk.folder, home, clusterId: config.clusterId, key: await host.clusterKey() };
}
