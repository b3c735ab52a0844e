import { dirname } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { domainName } from '../../../../vmware/domain.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { replicaInUse } from '../../../replicas/locks.ts';
import { mountPointsOf, mustBeMounted } from '../../../replicas/mountPoints.ts';
import {
  type Held,
  type HeldDisk,
  heldReplicas,
  type ImageStamp,
  oldDisks,
  replicaSources,
} from '../../../replicas/records.ts';
import { type NamedVm } from '../../../store/register/entry.ts';
import { diskSteps } from '../../../util/atomicFile.ts';
import { type Image } from '../../images/image.ts';
import { readStamp, writeStamp } from './localStamps.ts';
import {
  deleteReplica,
  hasRoomForSeed,
  imageAt,
  imagePathOf,
  logPathOf,
  makeFolderFor,
  mustBeFreePath,
  type ReplicaStorage,
  removeFile,
  roomBeside,
} from './replicaFiles.ts';

/**
 * Where a receiver keeps replicas: their records, their images and their logs. `localStore` below uses this
 * host's own disks, and `DatastoreStore` uses the datastores of an ESXi host. Only `localStore` has the
 * optional methods.
 */
export interface ReplicaStore {
  host: Host;
  /** Returns the name of the host that would start these replicas. */
  name(): Promise<string>;
  /** Reads the record of a VM. Call this first for each VM, because on ESXi it also finds the folder. */
  read(uuid: string): Promise<Held | undefined>;
  /** Returns all records, from a cache if possible. */
  readAll?(): Promise<readonly Held[]>;
  write(held: Held): Promise<Held>;
  /** Deletes the replica: its record and its images. */
  delete(held: Held): Promise<void>;
  /** Returns the path of the image for this disk. */
  fileOf(held: Held, disk: HeldDisk): string;
  /** Returns the path of the log, which is always a real path on this host. */
  logOf(held: Held): string;
  /**
   * Returns the present stamp of an image, or undefined if the image is gone. Rejects with `storage` if its
   * disk is missing, broken or read-only.
   */
  stampOf(file: string): Promise<ImageStamp | undefined>;
  /**
   * Gives an image that was written and closed a stamp that outlasts a power cut. `found` is the stamp that
   * the image has now.
   */
  stamp(file: string, found: ImageStamp): Promise<ImageStamp>;
  /** Returns the mount points that the record notes for these disks. */
  mountPointsOf?(disks: readonly HeldDisk[]): Promise<string[]>;
  create(file: string, size: number): Promise<void>;
  grow(file: string, size: number): Promise<void>;
  remove(file: string): Promise<void>;
  open(file: string): Promise<Image>;
  /** Returns the bytes that the replica may still take. The result is negative if a reserve is used up. */
  room(uuid: string, disks: readonly { path: string }[]): Promise<number>;
  /** Rejects unless a replica could get this path when it starts. */
  mustBeFree(path: string): Promise<void>;
  /**
   * Rejects if another VM has the name that a VM from ESXi would get here. The pass checks this because no
   * trial would find the conflict before a failover.
   */
  mustTakeName?(vm: NamedVm): Promise<void>;
  /**
   * Rejects while the receiver has an old copy of the VM that is yet to become the seed of the replica. A
   * pass waits for the seed, because it then has to send only the differences.
   */
  mustHaveNoOldCopy(uuid: string): Promise<void>;
}

/** Returns the store for replicas on this host's own disks. */
export function localStore(storage: ReplicaStorage): ReplicaStore {
  const { host, images } = storage;
  return {
    host,
    name: () => nodeNameOf(host),
    read: (uuid) => heldReplicas.read(host, uuid),
    readAll: () => heldReplicas.all(host),
    write: (held) => heldReplicas.write(host, held),
    delete: (held) => deleteReplica(storage, held),
    fileOf: imagePathOf,
    logOf: (held) => images.at(logPathOf(held)),
    stampOf: (file) => readStamp(storage, file),
    mountPointsOf: (disks) => mountPointsOf(host, disks),
    stamp: (file) => writeStamp(storage, file),
    create: async (file, size) => {
      await mustBeMounted(host, file);
      await makeFolderFor(images, file);
      await images.create(imageAt(images, file), size);
      await diskSteps.flushFolder(dirname(images.at(file)));
    },
    grow: (file, size) => images.grow(imageAt(images, file), size),
    remove: (file) => removeFile(images, file),
    open: (file) => images.open(imageAt(images, file), 'r+'),
    room: async (uuid, disks) => {
      // The mount points are checked for a new replica only, since the stamps of an existing one reveal a
      // missing disk.
      if ((await heldReplicas.read(host, uuid)) === undefined)
        for (const { path } of disks) await mustBeMounted(host, path);
      return await roomBeside(host, disks);
    },
    mustTakeName: async ({ uuid, name }) => {
      if ((await host.hypervisor.vms()).some((vm) => vm.name === domainName(name) && vm.uuid !== uuid))
        throw new MinimeError({
          kind: 'conflict',
          message: `Another VM is called ${name} on ${await nodeNameOf(host)}.`,
          remedy: 'Rename one of them, or choose another host.',
        });
    },
    mustBeFree: (path) => mustBeFreePath(storage, path),
    mustHaveNoOldCopy: (uuid) => mustHaveNoOldCopy(storage, uuid),
  };
}

async function mustHaveNoOldCopy(storage: ReplicaStorage, uuid: string): Promise<void> {
  const { host } = storage;
  const self = await nodeNameOf(host);
  // This host has such a record if it has replicated the VM itself, and has not yet set its own copy aside.
  const source = await replicaSources.read(host, uuid);
  if (source?.move !== undefined) throw replicaInUse();
  if (source !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `${self} still has its old copy.`,
      remedy: 'If this lasts, decide about that copy on the Overview.',
    });
  const latestOldDisks = (await oldDisks.read(host, uuid))?.sets.at(-1);
  if (latestOldDisks?.isSeed !== true) return;
  // The latest old disks are yet to become the seed. If there is room for that, the sender only has to wait.
  if (await hasRoomForSeed(storage, latestOldDisks)) throw replicaInUse();
  throw new MinimeError({
    kind: 'storage',
    message: `${self} has no room for a replica beside the disks from before the failover.`,
    remedy:
      'Make room there. Or give up the writes that only these disks have: "vmcl replica discard" on that host.',
  });
}
