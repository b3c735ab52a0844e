import type { Host } from '../../../../host.ts';
import type { Volume } from '../../../../ports/volumes.ts';
import { volumesOf } from './freeDevice.ts';

/*
 * A new volume begins with this mark until its restore is complete. So it does not boot, and after a power cut the next
 * restore can tell it from all other volumes. It names the host, since others may be writing to a shared pool.
 */

export const unfinishedMark = async ({ machine }: Host, path: string): Promise<Buffer> =>
  Buffer.from(`Minime has not finished restoring to ${path} on ${(await machine.identity()).machineId}.\n`);

/** Removes the volumes that interrupted restores of this host have left. Resolves with true if there were any. */
export async function removeUnfinished(host: Host, pool: string, all: readonly Volume[]): Promise<boolean> {
  const volumes = volumesOf(host);
  let hasRemoved = false;
  for (const { name, path } of all) {
    const mark = await unfinishedMark(host, path);
    // A volume that is not active has no device.
    const head = await volumes.head(path).catch(() => undefined);
    if (head?.subarray(0, mark.length).equals(mark) !== true) continue;
    if ((await volumes.usesOf(path, await host.hypervisor.vms())).length > 0) continue;
    // A restore that is still in progress has claimed it.
    const device = await volumes.claim(path);
    if (device === undefined) continue;
    await device.close();
    await volumes.remove(pool, name);
    host.log.info({ pool, name }, 'removed the volume of an interrupted restore');
    hasRemoved = true;
  }
  return hasRemoved;
}
