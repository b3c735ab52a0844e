import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { shownPlace } from '../../contract/backups/machinePlace.ts';
import { isVaultPlace } from '../../contract/backups/vault.ts';
import { embeddedBucket } from '../../contract/console-api/embedded.ts';
import { MinimeError } from '../../contract/errors.ts';
import { vmUuidSchema } from '../../contract/vm/vm.ts';
import { localFiles } from '../../files/localFiles.ts';
import { readBackupSettings } from '../../host/backup/schedule/settings.ts';
import { type OpenStore } from '../../host/backup/targets/vault/catalog/vault.ts';
import { destroyAll } from '../../host/backup/targets/vault/stores/destroyAll.ts';
import { FolderStore } from '../../host/backup/targets/vault/stores/folderStore.ts';
import { type Host } from '../../host/host.ts';
import { type Clock } from '../../host/ports/clock.ts';
import { type ClusterParts } from '../clusterParts.ts';
import { withoutAddress } from '../world/backupMachine.ts';
import { type Program, portIn } from '../world/life.ts';
import { isShared, sharedFolder } from '../world/sharedStorage.ts';

const bucketIn = (cluster: ClusterParts, clock: Pick<Clock, 'now'>): FolderStore =>
  new FolderStore(cluster.at(`${sharedFolder}/.bucket`), clock, { hasLocks: true });

/** The one bucket that embedded hosts reach. It is the store of a vault over SSH, in a hidden folder. */
export const embeddedStores =
  (cluster: ClusterParts, { host, life }: Pick<Program, 'host'> & Partial<Program>): OpenStore =>
  async ({ store }) => {
    if (store.address !== embeddedBucket.address)
      throw new MinimeError({
        kind: 'unsupported',
        message: `Embedded hosts cannot reach ${shownPlace(store.address)}.`,
        remedy: `Choose ${embeddedBucket.address}.`,
      });
    const bucket = bucketIn(cluster, host.clock);
    await bucket.make();
    if (life === undefined) return bucket;
    const mortal = portIn(life, bucket);
    // A listing only reads, and is no promise.
    return new Proxy(mortal, {
      get: (_target, name: keyof FolderStore) => (name === 'list' ? bucket.list.bind(bucket) : mortal[name]),
    });
  };

/** What root on a host does to the backups: deletes every restore point, and all that the bucket lets him. */
export async function deleteAllBackups(cluster: ClusterParts, host: Host): Promise<void> {
  const { repositories } = (await readBackupSettings(host)).settings;
  for (const folder of repositories
    .filter((each) => isShared(withoutAddress(each.folder)))
    .map((each) => cluster.at(each.folder))) {
    const vms = (await readdir(folder).catch(() => [])).filter(
      (name) => vmUuidSchema.safeParse(name).success,
    );
    for (const uuid of vms) await localFiles.rm(join(folder, uuid), { recursive: true, force: true });
  }
  const bucket = bucketIn(cluster, host.clock);
  await bucket.make();
  await destroyAll(bucket);
}

/** The place of a repository as a worker knows it. */
export const realPlace = (cluster: ClusterParts, place: string): string =>
  isVaultPlace(place) ? place : cluster.at(place);
