import { routeFiles } from '../../host/util/files.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import type { DataDisk } from '../world/dataDisk.ts';
import { localFolder } from '../world/sharedStorage.ts';
import { FolderDisk } from './folderDisk.ts';
import { polledFiles } from './polledFiles.ts';

/** Gives each host a disk of its own for local VMs and replicas, whose faults reach the host program's file calls. */
export function addDataDisks(cluster: EmbeddedCluster): { stop(): void } {
  for (const host of cluster.hosts.values())
    host.dataDisk = new FolderDisk(cluster.at(localFolder, host.name));
  const guarded =
    <Rest extends unknown[], T>(
      access: 'read' | 'change',
      call: (path: string, ...rest: Rest) => Promise<T>,
    ) =>
    async (path: string, ...rest: Rest): Promise<T> => {
      for (const { dataDisk } of cluster.hosts.values()) dataDisk?.mustAllow(access, path);
      return await call(path, ...rest);
    };
  return routeFiles(cluster.at('/'), {
    ...polledFiles,
    stat: guarded('read', polledFiles.stat.bind(polledFiles)),
    mkdir: guarded('change', polledFiles.mkdir.bind(polledFiles)),
    rename: guarded('change', polledFiles.rename.bind(polledFiles)),
    rm: guarded('change', polledFiles.rm.bind(polledFiles)),
  });
}

export function dataDiskOf(cluster: EmbeddedCluster, host: string): DataDisk {
  const { dataDisk } = cluster.host(host);
  if (dataDisk === undefined) throw new Error(`${host} has no data disk`);
  return dataDisk;
}

/** The disk returns in the state of its snapshot. The images on it then lack the bitmaps that were begun since. */
export function rollBackDataDisk(cluster: EmbeddedCluster, host: string): void {
  const disk = dataDiskOf(cluster, host);
  disk.rollBack();
  for (const guest of cluster.guests.all().filter(({ localTo }) => localTo === host)) {
    guest.bitmaps?.clear();
    guest.rolledBackTo = disk.snapshotAt;
  }
}
