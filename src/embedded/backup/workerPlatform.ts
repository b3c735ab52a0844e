import { basename, dirname } from 'node:path';
import type { ServedImage } from '../../host/backup/images/image.ts';
import type { Images } from '../../host/backup/images/images.ts';
import { RawImage } from '../../host/backup/images/rawImage.ts';
import { readDiskName } from '../../host/backup/restore/kvm/served/diskName.ts';
import type { BackupSource } from '../../host/backup/sources/source.ts';
import { withVmware } from '../../host/backup/sources/vmware/withVmware.ts';
import { findSource, missing } from '../../host/backup/targets/findPoints.ts';
import type { Storage } from '../../host/backup/targets/openRepository.ts';
import { signingKeys } from '../../host/backup/targets/repository/key.ts';
import { storedDisk } from '../../host/backup/targets/repository/points/points.ts';
import { type ReadableRepository, type StoredDisk } from '../../host/backup/targets/repository/repository.ts';
import type { Platform } from '../../host/backup/worker/platform.ts';
import type { Host } from '../../host/host.ts';
import type { ClusterParts } from '../clusterParts.ts';
import type { Boot } from '../world/boot.ts';
import { type Program, portIn } from '../world/life.ts';
import { embeddedReplication } from './embeddedReplication.ts';
import { embeddedStores } from './embeddedVault.ts';
import { guestBoots } from './guestBoots.ts';
import { embeddedSource } from './guestViews.ts';
import { copyData, plainImages } from './plainImages.ts';
import { withRealPoints } from './realPoints.ts';

/** Reading the changes of a disk takes this share of the time for all of it. */
const changedShare = 0.25;
const passMs = 500;

/** The counterpart of `linuxPlatform`. Copies take time, and end when the worker is cancelled or dies. */
export function workerPlatform(
  cluster: ClusterParts,
  boot: Boot,
  worker: Program,
  signal: AbortSignal,
): Platform {
  const { diskCopyMs } = cluster.options.timing;
  const host = { ...worker.host, hypervisor: withRealPoints(worker.host.hypervisor, cluster) };
  const plain = plainImages((path) => cluster.at(path, boot.host));
  const { dataDisk } = cluster.host(boot.host);
  const openStore = embeddedStores(cluster, worker);
  const diskOf = (image: ServedImage) => servedDisk({ host, images: plain, openStore }, image);
  const fileOf = async (image: ServedImage): Promise<string> => (await diskOf(image)).disk.image.path;
  const create: Images['create'] = async (file, size) => {
    dataDisk?.mustAllow('write', file.path);
    // It is written as `.NAME.…`, and renamed when complete.
    cluster.guests.forgetIfGone(
      ({ disk, localTo }) =>
        dirname(cluster.at(disk, localTo)) === dirname(file.path) &&
        basename(file.path).startsWith(`.${basename(disk)}.`),
    );
    await plain.create(file, size);
  };
  const images: Images = {
    ...plain,
    create: async (file, size) => {
      await create(file, size);
      if (!file.path.includes('.minime-replicas'))
        await host.clock.sleep(diskCopyMs, signal).catch(() => signal.throwIfAborted());
    },
    layer: async ({ backing, ...file }, size) => {
      const from = await fileOf(backing);
      await create(file, size);
      const image = await RawImage.open(file.path, 'r+');
      try {
        await copyData(from, image);
      } finally {
        await image.close();
      }
    },
    mustServe: async (image) => void (await fileOf(image)),
    open: async (file, mode) => {
      dataDisk?.mustAllow(mode === 'r' ? 'read' : 'change', file.path);
      const image = await plain.open(file, mode);
      const write = image.write.bind(image);
      image.write = async (offset, data) => {
        dataDisk?.mustAllow('write', file.path);
        await write(offset, data);
      };
      const close = image.close.bind(image);
      const forget = worker.life.onEnd(() => void close());
      return portIn(worker.life, Object.assign(image, { close: () => close().finally(forget) }));
    },
  };
  return {
    host,
    images: portIn(worker.life, images),
    source: takingTime(withVmware(host, embeddedSource(host, cluster, boot)), host, diskCopyMs),
    openStore,
    replication: async () =>
      portIn(
        worker.life,
        embeddedReplication(cluster, boot, worker.life, (there, program) =>
          workerPlatform(cluster, there, program, new AbortController().signal),
        ),
      ),
    boots: guestBoots(host, cluster.guests, (image) =>
      diskOf(image).then(({ repository, disk }) => repository.openDisk(disk)),
    ),
  };
}

/** The disk that a real host would serve under this name. */
async function servedDisk(
  storage: Storage,
  { name }: ServedImage,
): Promise<{ repository: ReadableRepository; disk: StoredDisk }> {
  const { target, hashes, ...at } = readDiskName(name, await signingKeys(storage.host));
  const { points, point } = await findSource(storage, at, hashes !== undefined);
  const disk = point.manifest.disks.find((each) => each.target === target);
  if (disk === undefined) throw missing(`${at.point} with a disk ${target}`, undefined);
  return { repository: point.repository, disk: storedDisk(points, point, disk) };
}

/** The time passes before the first byte, so that a worker that dies meanwhile has no real file open. */
const takingTime = (source: BackupSource, { clock }: Host, wholeMs: number): BackupSource => ({
  ...source,
  snapshot: async (vm, options) => {
    const snapshot = await source.snapshot(vm, options);
    const ended = new AbortController();
    return {
      ...snapshot,
      open: async (target, what) => {
        await clock.sleep(
          options.alwaysTracks === true ? passMs : what === 'all' ? wholeMs : wholeMs * changedShare,
          ended.signal,
        );
        return await snapshot.open(target, what);
      },
      end: () => {
        ended.abort();
        return snapshot.end();
      },
    };
  },
});
