import { dirname, posix } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { hostPaths } from '../../../../contract/hostPaths.ts';
import { datastoreOf, type VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../../../util/units.ts';
import { mustStillBeKeeper } from '../../../cluster/vmware-access/keeperRole.ts';
import { type Reached, withHost } from '../../../cluster/vmware-access/reach.ts';
import { reserveOf } from '../../../cluster/vmware-access/room.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import {
  datastoresForReplicas,
  findOnDatastores,
  replicaFolderName,
  writeOnDatastore,
} from '../../../replicas/onDatastore.ts';
import { type Held, type HeldDisk, type ImageStamp } from '../../../replicas/records.ts';
import { isGivenUp, replicaSettings } from '../../../replicas/settings.ts';
import { mkdir } from '../../../util/files.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import { type Image } from '../../images/image.ts';
import { type Images } from '../../images/images.ts';
import { FlatImage } from './flatImage.ts';
import { noRoomForReplica, type ReplicaStorage, removeFile, roomBeside } from './replicaFiles.ts';
import { type ReplicaStore } from './store.ts';

const logsFolder = `${hostPaths.state}/replicas`;

/** Removes the logs of replicas that were given up. */
export async function removeOldLogs({ host, images }: ReplicaStorage): Promise<void> {
  const { vmware = {} } = await replicaSettings(host);
  for (const name of await namesIn(images.at(logsFolder))) {
    // A log is named `UUID.HOST.log`.
    const uuid = name.slice(0, 36);
    if (name.endsWith('.log') && !(uuid in vmware) && (await isGivenUp(host, uuid, true)))
      await removeFile(images, `${logsFolder}/${name}`);
  }
}

/** The store for replicas on an ESXi host. Their logs lie on the keeper's own host. */
export class DatastoreStore implements ReplicaStore {
  readonly host: Host;
  readonly #reached: Reached;
  readonly #images: Images;
  /**
   * The folder that `read` has found or chosen for each VM, by UUID. `isNew` is true until it has a record.
   */
  readonly #folders = new Map<string, { path: string; isNew: boolean }>();
  /** The last measurement of the datastores, and the bytes that this store has written since. */
  #measured: { at: number; state: Promise<VmwareState>; written: number } | undefined;

  constructor(reached: Reached, images: Images) {
    this.#images = images;
    this.host = reached.host;
    this.#reached = reached;
  }

  async name(): Promise<string> {
    return this.#reached.known.name;
  }

  async read(uuid: string): Promise<Held | undefined> {
    const reached = this.#reached;
    await mustStillBeKeeper(this.host);
    const [emptiest] = (await datastoresForReplicas(reached)).sort((one, other) => other.free - one.free);
    if (emptiest === undefined) throw noRoomForReplica(reached.known.name);
    // A VM without a replica gets a folder on the emptiest datastore. `write` creates it.
    const { folder = `${emptiest.path}/${replicaFolderName(reached.prefix, uuid)}`, held } =
      (await findOnDatastores(reached, uuid)) ?? {};
    this.#folders.set(uuid, { path: folder, isNew: held === undefined });
    await mkdir(dirname(this.logOf({ uuid })), { recursive: true, mode: 0o700 });
    return held;
  }

  async write(held: Held): Promise<Held> {
    const path = this.folderOf(held);
    if (this.#folders.get(held.uuid)?.isNew === true) {
      // The folder may exist already, with disks whose record is damaged.
      await this.delete(held);
      await this.#reached.vmware.makeFolder(path);
      this.#folders.set(held.uuid, { path, isNew: false });
    }
    return await writeOnDatastore(this.#reached, path, held);
  }

  async delete(held: Held): Promise<void> {
    await mustStillBeKeeper(this.host);
    await this.#reached.vmware.removeOwnFolder(this.folderOf(held));
  }

  /** Returns the folder that `read` has found or chosen for this VM. */
  folderOf({ uuid }: { uuid: string }): string {
    const folder = this.#folders.get(uuid);
    if (folder === undefined) throw new Error(`The replica of ${uuid} was used before it was read.`);
    return folder.path;
  }

  fileOf(held: Held, { target, id }: HeldDisk): string {
    return `${this.folderOf(held)}/${target}${id === undefined ? '' : `-${id}`}.vmdk`;
  }

  logOf({ uuid }: { uuid: string }): string {
    return this.#images.at(`${logsFolder}/${uuid}.${encodeURIComponent(this.#reached.known.name)}.log`);
  }

  async stampOf(file: string): Promise<ImageStamp | undefined> {
    const { vmware } = this.#reached;
    const names = await vmware.list(posix.dirname(file));
    const isThere = ['.vmdk', '-flat.vmdk'].every((end) =>
      names.includes(posix.basename(file, '.vmdk') + end),
    );
    return isThere ? await vmware.diskStamp(file) : undefined;
  }

  /**
   * The time that ESXi has given the file serves as the stamp, since closing the file has synced that time.
   */
  stamp(_file: string, found: ImageStamp): Promise<ImageStamp> {
    return Promise.resolve(found);
  }

  create(file: string, size: number): Promise<void> {
    return FlatImage.create(this.#reached.vmware, file, size);
  }

  grow(file: string, size: number): Promise<void> {
    return this.#reached.vmware.growDisk(file, size);
  }

  remove(file: string): Promise<void> {
    return this.#reached.vmware.removeDisk(file);
  }

  open(file: string): Promise<Image> {
    const { clock } = this.host;
    let checkedAt = Number.NEGATIVE_INFINITY;
    // Before each write, this counts its bytes for `room`. Once a second, it checks that this host is the
    // keeper.
    return FlatImage.open(this.#reached.vmware, file, async (bytes) => {
      if (this.#measured !== undefined) this.#measured.written += bytes;
      if (clock.elapsed() - checkedAt < 1000) return;
      await mustStillBeKeeper(this.host);
      checkedAt = clock.elapsed();
    });
  }

  /**
   * Leaves twice the reserve free: with less, the VMs on the datastore get no snapshots for their backups.
   */
  async room(uuid: string): Promise<number> {
    const { host, known } = this.#reached;
    if ((await roomBeside(host, [{ path: logsFolder }])) < 0)
      throw new MinimeError({
        kind: 'storage',
        message: `${await nodeNameOf(host)} has no room for the log of its replica.`,
        remedy: `Make room in ${hostPaths.state} there.`,
      });
    const at = host.clock.elapsed();
    // A new login makes ESXi measure its datastores again.
    if (this.#measured === undefined || at - this.#measured.at > minuteMs)
      this.#measured = { at, written: 0, state: withHost(host, known, ({ vmware }) => vmware.state()) };
    const { state, written } = this.#measured;
    const datastore = datastoreOf(await state, this.folderOf({ uuid }));
    // A negative result means that there is no room, as on a datastore that is gone.
    return datastore === undefined ? -1 : datastore.free - written - 2 * reserveOf(datastore);
  }

  /** No other file can be in the way: on ESXi, a replica gets a new folder when it starts. */
  mustBeFree(): Promise<void> {
    return Promise.resolve();
  }

  /** Only a Linux host turns an old copy into a replica, so on ESXi a pass has nothing to wait for. */
  mustHaveNoOldCopy(): Promise<void> {
    return Promise.resolve();
  }
}
