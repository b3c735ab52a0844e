import { isMachinePlace, shownPlace } from '../../contract/backups/machinePlace.ts';
import { isVaultPlace } from '../../contract/backups/vault.ts';
import { embeddedBackupMachine } from '../../contract/console-api/embedded.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../contract/errors.ts';
import { doWork } from '../../host/backup/worker/doWork.ts';
import type { BackupWork } from '../../host/ports/backupWork.ts';
import type { ClusterParts } from '../clusterParts.ts';
import { withAddress, withoutAddress } from '../world/backupMachine.ts';
import type { Boot } from '../world/boot.ts';
import type { Life } from '../world/life.ts';
import { isBelow, isShared, localFolder, sharedFolder } from '../world/sharedStorage.ts';
import { realPlace } from './embeddedVault.ts';
import { workerPlatform } from './workerPlatform.ts';

/**
 * Backs up embedded VMs, with the same program as on real hosts. Each piece of work is a process of its own: it dies
 * with its host, and is cancelled when its `caller` dies.
 */
export function embeddedBackupWork(cluster: ClusterParts, boot: Boot, caller: Life): BackupWork {
  return {
    do: async (name, params, { signal, onProgress } = {}) => {
      const folder = 'folder' in params ? params.folder : sharedFolder;
      const { toFolder } = { toFolder: folder, ...params };
      const into =
        'to' in params && typeof params.to === 'object' && 'folder' in params.to
          ? (params.to.folder ?? folder)
          : folder;
      for (const each of [folder, toFolder]) mustBeShared(cluster, each);
      if (!isBelow(localFolder, into)) mustBeShared(cluster, into);
      const worker = cluster.program(boot);
      const stop = new AbortController();
      const cancel = (): void => {
        // A power cut leaves no time to clean up.
        if (!boot.life.over) stop.abort(new MinimeError({ kind: 'cancelled', message: 'It was cancelled.' }));
      };
      worker.life.onEnd(caller.onEnd(cancel));
      signal?.addEventListener('abort', cancel);
      if (signal?.aborted === true) cancel();
      const platform = workerPlatform(cluster, boot, worker, stop.signal);
      const embedded = name === 'look' ? { onSystemDisk: true } : {};
      try {
        const at = (place: string): string => realPlace(cluster, place);
        const from = 'from' in params && typeof params.from === 'string' && { from: at(params.from) };
        const real = { ...params, ...embedded, ...from, folder: at(folder), toFolder: at(toFolder) };
        return (await doWork(platform, name, real, {
          signal: stop.signal,
          onProgress: (progress) => (caller.over ? undefined : onProgress?.(progress)),
        })) as never;
      } catch (error) {
        throw withHostPaths(cluster, error);
      } finally {
        signal?.removeEventListener('abort', cancel);
        worker.life.end();
      }
    },
  };
}

/** Throws `not-found` unless hosts can have backups in this folder. */
export function mustBeShared({ options }: ClusterParts, folder: string): void {
  if (options.storage !== undefined && (isShared(withoutAddress(folder)) || isVaultPlace(folder))) return;
  throw isMachinePlace(folder) ? noMachine(folder) : noStorage(folder);
}

/** Returns the error with folders named as the hosts see them. */
export function withHostPaths(cluster: ClusterParts, error: unknown): MinimeError {
  const real = JSON.stringify(cluster.at(sharedFolder)).slice(1, -1);
  const text = JSON.stringify(toErrorInfo(error))
    .replaceAll(real, sharedFolder)
    .replaceAll(/\/shared\/\.hosts\/[^/]+/g, '');
  return new MinimeError(JSON.parse(withAddress(text)) as ErrorInfo);
}

const noMachine = (place: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `Embedded hosts cannot reach ${shownPlace(place)}.`,
    cause: 'They reach only one simulated machine.',
    remedy: `Choose the machine ${embeddedBackupMachine.machine} with the user ${embeddedBackupMachine.user}, and no port.`,
  });

const noStorage = (folder: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `There is no folder ${shownPlace(folder)}.`,
    cause: 'Embedded hosts have one storage for everything.',
    remedy: `Choose a folder below ${sharedFolder}.`,
  });
