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

/*
 * The `ReplicaStore` for replicas on an ESXi host. No Minime runs there, so the keeper runs the receiver
 * itself. The images and the record lie in a folder on a datastore, and the log lies on the keeper's host.
 */

const logsFolder = `${hostPaths.state}/replicas`;
const uuidLength = 36;
/** While it writes to an image, the store checks this often that this host is still the keeper. */
const keeperCheckEveryMs = 1000;

/** Removes the logs of replicas that were given up. */
export async function removeOldLogs({ host, images }: ReplicaStorage): Promise<void> {
  const { vmware = {} } = await replicaSettings(host);
  for (const name of await namesIn(images.at(logsFolder))) {
    // A log is named `UUID.HOST.log`.
    const uuid = name.slice(0, uuidLength);
    const isLogWithoutWish = name.endsWith('.log') && !(uuid in vmware);
    const ofVmware = true;
    if (isLogWithoutWish && (await isGivenUp(host, uuid, ofVmware)))
      await removeFile(images, `${logsFolder}/${name}`);
  }
}

/** The replicas on one ESXi host. `reached` has the keeper's connection to that host. */
export class DatastoreStore implements ReplicaStore {
  readonly host: Host;
  readonly #reached: Reached;
  readonly #images: Images;
  /**
   * The folder that `read` has found or chosen for each VM, by UUID. `isNew` is true until `write` has
   * created the folder.
   */
  readonly #folders = new Map<string, { path: string; isNew: boolean }>();
  /**
   * The last measurement of the datastores, and the bytes that this store has written since. `room` makes the
   * first measurement, and replaces a measurement that is older than a minute.
   */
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
    const found = await findOnDatastores(reached, uuid);
    // A VM without a replica gets a folder on the emptiest datastore. `write` creates the folder.
    const path = found?.folder ?? `${emptiest.path}/${replicaFolderName(reached.prefix, uuid)}`;
    this.#folders.set(uuid, { path, isNew: found === undefined });
    await mkdir(dirname(this.logOf({ uuid })), { recursive: true, mode: 0o700 });
    return found?.held;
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
    // A flat disk is two files: its descriptor and its data.
    const diskName = posix.basename(file, '.vmdk');
    const isThere = names.includes(`${diskName}.vmdk`) && names.includes(`${diskName}-flat.vmdk`);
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
    const beforeWrite = async (bytes: number): Promise<void> => {
      if (this.#measured !== undefined) this.#measured.written += bytes;
      if (clock.elapsed() - checkedAt < keeperCheckEveryMs) return;
      await mustStillBeKeeper(this.host);
      checkedAt = clock.elapsed();
    };
    return FlatImage.open(this.#reached.vmware, file, beforeWrite);
  }

  /**
   * Returns the bytes that the replica may still take on its datastore. Twice the datastore's reserve stays
   * free, because with less the VMs there get no snapshots for their backups. Rejects if the keeper has no
   * room for the log.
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
