import { shownPlace } from '../../contract/backups/machinePlace.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../contract/errors.ts';
import { withVmware } from '../../host/backup/sources/vmware/withVmware.ts';
import { type WorkOptions, workers } from '../../host/backup/worker/work.ts';
import type { Host } from '../../host/host.ts';
import type { BackupWork } from '../../host/ports/backupWork.ts';
import type { ClusterParts } from '../clusterParts.ts';
import { sharedFolder } from '../world/sharedStorage.ts';
import { guestBoots } from './guestBoots.ts';
import { embeddedSource } from './guestViews.ts';
import { plainImages } from './plainImages.ts';

/** Backs up embedded VMs, with the same program as on real hosts. */
export function embeddedBackupWork(host: () => Host, cluster: ClusterParts): BackupWork {
  const { guests } = cluster;
  const at = (path: string): string => cluster.at(path);
  return {
    do: async (
      name,
      params,
      { signal = new AbortController().signal, onProgress = () => undefined } = {},
    ) => {
      const folder = 'folder' in params ? params.folder : sharedFolder;
      const { toFolder } = { toFolder: folder, ...params };
      const into =
        'to' in params && typeof params.to === 'object' && 'folder' in params.to
          ? (params.to.folder ?? folder)
          : folder;
      for (const each of [folder, toFolder, into]) mustBeShared(cluster, each);
      const platform = {
        host: host(),
        source: withVmware(host(), embeddedSource(host(), guests, at)),
        images: plainImages(at),
        boots: guestBoots(host(), guests),
      };
      // Each worker takes what the schema of the same name returns.
      const work = workers(platform)[name] as (params: unknown, options: WorkOptions) => Promise<never>;
      const embedded = name === 'look' ? { onSystemDisk: true } : {};
      try {
        const real = { ...params, ...embedded, folder: at(folder), toFolder: at(toFolder) };
        return await work(real, { signal, onProgress });
      } catch (error) {
        throw withHostPaths(cluster, error);
      }
    },
  };
}

/** Throws `not-found` unless hosts can have backups in this folder. */
export function mustBeShared({ options }: ClusterParts, folder: string): void {
  if (options.storage === undefined || !`${folder}/`.startsWith(`${sharedFolder}/`)) throw noStorage(folder);
}

/** Returns the error with folders named as the hosts see them. */
export function withHostPaths(cluster: ClusterParts, error: unknown): MinimeError {
  const real = JSON.stringify(cluster.at(sharedFolder)).slice(1, -1);
  const text = JSON.stringify(toErrorInfo(error)).replaceAll(real, sharedFolder);
  return new MinimeError(JSON.parse(text) as ErrorInfo);
}

const noStorage = (folder: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `There is no folder ${shownPlace(folder)}.`,
    cause: 'Embedded hosts have one storage for everything.',
    remedy: `Choose a folder below ${sharedFolder}.`,
  });
