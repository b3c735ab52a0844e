import { readdir, readFile, realpath } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { StorageEncryption } from '../../../../contract/backups/encryption.ts';
import type { Runner } from '../../../ports/runner.ts';
import { machineIn, PhysicalDisks } from './physicalDisks.ts';

const verdict =
  (state: StorageEncryption['state']) =>
  (why: string): StorageEncryption => ({ state, why: why.slice(0, 1000) });
const [encrypted, inClear, unknown] = [verdict('encrypted'), verdict('not-encrypted'), verdict('unknown')];

/** Data may land on any of these parts, so the weakest counts. */
const weakest = (parts: readonly StorageEncryption[], whole: string): StorageEncryption =>
  parts.find(({ state }) => state === 'not-encrypted') ??
  parts.find(({ state }) => state === 'unknown') ??
  parts[0] ??
  unknown(`the disks of ${whole} cannot be found`);

const encryptingFileSystems = /^(?:ecryptfs|fuse\.(?:gocryptfs|encfs|cryfs|securefs))$/;
/**
 * cryptsetup begins the UUID of a mapping with its type. `VERITY`, `INTEGRITY` and `SUBDEV` do not encrypt.
 */
const encryptingMappings = /^CRYPT-(?:LUKS\d|PLAIN|LOOPAES|TCRYPT|BITLK|FVAULT2)-/;
/** Only root may read the table of a mapping, so one of any other maker may be dm-crypt. */
const passingMappings = /^(?:LVM|mpath|part\d+|DMRAID|VDO|stratis|CRYPT-(?:VERITY|INTEGRITY|SUBDEV))-/;
/** In the sysfs path of a disk of iSCSI, Fibre Channel, NVMe over fabrics or Ceph. */
const fromServer = /\/(?:session\d+|rport-[\d:-]+|nvme-fabrics|rbd)\//;

/**
 * Follows a folder down to its disks, and looks for an encryption on every way there. Make a new one for each
 * question.
 */
export class EncryptionProbe {
  readonly #runner: Pick<Runner, 'must'>;
  readonly #root: string;
  readonly #disks: PhysicalDisks;

  /** `root`: the folder that holds /proc, /sys and /dev. */
  constructor(runner: Pick<Runner, 'must'>, root = '') {
    this.#runner = runner;
    this.#root = root;
    this.#disks = new PhysicalDisks(runner, root);
  }

  /** `path`: a block device, or the real path of a file or folder. Never rejects. */
  async of(path: string, above: readonly string[] = []): Promise<StorageEncryption> {
    try {
      // A file system seems to lie on itself if it is mounted over its own file.
      if (above.includes(path)) return weakest([], path);
      return /^\/dev\/(?!shm\b)/.test(path)
        ? await this.#device(await this.#disks.nameOf(path), [...above, path])
        : await this.#fileSystem(path, [...above, path]);
    } catch {
      return weakest([], path);
    }
  }

  async #fileSystem(path: string, trail: readonly string[]): Promise<StorageEncryption> {
    const mount = await this.#disks.mountAt(path);
    if (mount === undefined) return weakest([], path);
    const { fsType, source, folder, number } = mount;
    if (encryptingFileSystems.test(fsType)) return encrypted(`${folder} is ${fsType.replace('fuse.', '')}`);
    if (fsType === 'zfs') return await this.#dataset(source.replace(/@.*/, ''), trail);
    if (fsType === 'btrfs') return await this.#devices(await this.#disks.btrfsMembers(source), folder, trail);
    // bcachefs has several devices and an encryption of its own, but the number of only one device.
    if (number.startsWith('0:') || fsType === 'bcachefs') {
      const server =
        mount.server ??
        (/^(?:nfs|cifs|smb|ceph|lustre|fuse\.(?:sshfs|glusterfs))/.test(fsType)
          ? machineIn(source)
          : undefined);
      return unknown(
        server === undefined ? `Minime cannot see below ${fsType}` : `it is on the file server ${server}`,
      );
    }
    const below = await this.#device(await this.#disks.nameOf(`/sys/dev/block/${number}`), trail);
    const mayHaveFscrypt = below.state !== 'encrypted' && ['ext4', 'f2fs'].includes(fsType);
    return mayHaveFscrypt && (await this.#hasFscrypt(path)) ? encrypted(`${path} uses fscrypt`) : below;
  }

  async #hasFscrypt(path: string): Promise<boolean> {
    return /^\S*E/.test(await this.#ask('lsattr', '-d', path).catch(() => ''));
  }

  async #device(name: string, trail: readonly string[]): Promise<StorageEncryption> {
    const folder = await realpath(`${this.#root}/sys/class/block/${name}`);
    const has = await readdir(folder);
    const read = async (file: string): Promise<string> =>
      (await readFile(`${folder}/${file}`, 'utf8')).trimEnd();
    if (has.includes('partition')) return await this.#device(basename(dirname(folder)), trail);
    if (has.includes('loop')) return await this.of(await read('loop/backing_file'), trail);
    if (/^zd\d+$/.test(name)) return await this.#volume(name, trail);
    const lower = await readdir(`${folder}/slaves`);
    if (has.includes('dm')) {
      const [uuid, path] = [await read('dm/uuid'), `/dev/mapper/${await read('dm/name')}`];
      if (encryptingMappings.test(uuid)) return encrypted(`${path} uses dm-crypt`);
      const below = await this.#devices(lower, path, trail);
      const isSure = passingMappings.test(uuid) || below.state === 'encrypted';
      return isSure ? below : unknown(`Minime cannot tell what ${path} does`);
    }
    if (name.startsWith('drbd')) {
      const copy = unknown(`DRBD keeps a copy of /dev/${name} on another machine`);
      return weakest([copy, await this.#devices(lower, name, trail)], name);
    }
    if (lower.length > 0) return await this.#devices(lower, name, trail);
    const links = has.includes('multipath') ? await readdir(`${folder}/multipath`) : [];
    // With native multipath, only the paths of an NVMe disk show how it is attached.
    const places = [
      folder,
      ...(await Promise.all(links.map((link) => realpath(`${folder}/multipath/${link}`)))),
    ];
    if (places.some((place) => fromServer.test(place)))
      return unknown(`/dev/${name} comes from a storage server`);
    return has.includes('device')
      ? inClear(`data reaches /dev/${name} in clear`)
      : weakest([], `/dev/${name}`);
  }

  async #devices(
    names: readonly string[],
    whole: string,
    trail: readonly string[],
  ): Promise<StorageEncryption> {
    return weakest(await Promise.all(names.map((name) => this.#device(name, trail))), whole);
  }

  async #dataset(dataset: string, trail: readonly string[]): Promise<StorageEncryption> {
    const cipher = (await this.#ask('zfs', 'get', '-H', '-o', 'value', 'encryption', dataset)).trim();
    if (cipher.startsWith('aes-')) return encrypted(`ZFS encrypts ${dataset}`);
    const pool = dataset.replace(/\/.*/, '');
    // Logs and caches hold data too, and a spare will.
    const vdevs = (await this.#ask('zpool', 'status', '-LP', pool)).match(/(?<=^\t +)\/\S+/gm) ?? [];
    return weakest(await Promise.all(vdevs.map((path) => this.of(path, trail))), `the ZFS pool ${pool}`);
  }

  /** The kernel does not know to which dataset a volume belongs. */
  async #volume(name: string, trail: readonly string[]): Promise<StorageEncryption> {
    for (const dataset of (await this.#ask('zfs', 'list', '-H', '-o', 'name', '-t', 'volume')).split('\n')) {
      const device = await this.#disks.nameOf(`/dev/zvol/${dataset}`).catch(() => undefined);
      if (device === name) return await this.#dataset(dataset, trail);
    }
    return weakest([], `/dev/${name}`);
  }

  #ask(...argv: string[]): Promise<string> {
    return this.#runner.must(argv, { onStorage: true });
  }
}

/** Never rejects. */
export const encryptionOf = async (
  runner: Pick<Runner, 'must'>,
  folder: string,
): Promise<StorageEncryption> =>
  await new EncryptionProbe(runner).of(await realpath(folder).catch(() => folder));
