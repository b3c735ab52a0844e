import { readdir, readFile, realpath } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { Mount } from '../../../ports/machine.ts';
import type { Runner } from '../../../ports/runner.ts';
import { mountOf, parseMountinfo } from '../../../util/proc.ts';

/** What a path is stored on. */
export interface Below {
  /** Block devices and ZFS pools, down to the disks. Paths that have one in common can be lost together. */
  layers: string[];
  /** Devices and file systems whose disks could not be found. */
  unknown: string[];
  /** Names or addresses of the machines that the data comes from, as with NFS, SMB or iSCSI. */
  servers: string[];
}

/** File systems in memory, or on other machines. */
const withoutDisk =
  /^(tmpfs|ramfs|nfs4?|cifs|smb3|ceph|lustre|beegfs|afs|fuse\.(glusterfs|ceph-fuse|sshfs))$/;

const layer = (name: string): Below => ({ layers: [name], unknown: [], servers: [] });
const unknown = (name: string): Below => ({ layers: [], unknown: [name], servers: [] });
const servedBy = (server: string | undefined): Below => ({
  layers: [],
  unknown: [],
  servers: server === undefined ? [] : [server],
});
const together = (parts: readonly Below[]): Below => ({
  layers: [...new Set(parts.flatMap((part) => part.layers))],
  unknown: [...new Set(parts.flatMap((part) => part.unknown))],
  servers: [...new Set(parts.flatMap((part) => part.servers))],
});

/** The first machine in the source of a network file system: `//nas/share`, `user@nas:/x`, `[fd00::1]:/x`, `a:6789,b:/`. */
export function machineIn(source: string): string | undefined {
  // Lustre names its network after the address.
  const named = source.replace(/@(tcp|o2ib)\d*\b/g, '');
  const [, bracketed, plain] = /^(?:\/\/|[^/]*@)?(?:\[([^\]]+)\]|([^:/,=]+))[:/,]/.exec(named) ?? [];
  return bracketed ?? plain;
}

/** The devices and files in the output of `zpool status -LP` without which the pool would lose data. */
const vdevsIn = (status: string): string[] =>
  status
    .split(/^\t(?=\S)/m)
    .filter((section) => !/^(logs|cache|spares)[ \t]*\n/.test(section))
    .flatMap((section) => section.match(/(?<=^\t +)\/\S+/gm) ?? []);

/**
 * Follows paths through partitions, LVM, LUKS, multipath, RAID, loop devices, btrfs and ZFS. Never accesses the paths
 * themselves, whose storage may be dead. Remembers mounts and pools, so make a new one for each question.
 */
export class PhysicalDisks {
  readonly #runner: Pick<Runner, 'must'>;
  readonly #root: string;
  readonly #pools = new Map<string, Promise<string>>();
  #mountinfo: Promise<string> | undefined;

  /** `root`: the folder that holds /proc, /sys and /dev. */
  constructor(runner: Pick<Runner, 'must'>, root = '') {
    this.#runner = runner;
    this.#root = root;
  }

  /** `path`: a block device, or the real path of a file or folder. Never rejects. */
  async below(path: string, above: readonly string[] = []): Promise<Below> {
    // A file system seems to lie on itself if it is mounted over its own file.
    if (above.includes(path)) return unknown(path);
    const trail = [...above, path];
    try {
      const pool = /^\/dev\/zvol\/([a-z][^/]*)\//i.exec(path)?.[1];
      if (pool !== undefined) return await this.#pool(pool, trail);
      return /^\/dev\/(?!shm\b)/.test(path)
        ? await this.#device(await this.nameOf(path), trail)
        : await this.#fileSystem(path, trail);
    } catch {
      return unknown(path);
    }
  }

  /** The kernel's name of the device to which a link leads. */
  async nameOf(link: string): Promise<string> {
    return basename(await realpath(this.#root + link));
  }

  /** `number`: of its device, as `8:1`. */
  async mountAt(path: string): Promise<(Mount & { number: string }) | undefined> {
    this.#mountinfo ??= readFile(`${this.#root}/proc/self/mountinfo`, 'utf8');
    const lines = (await this.#mountinfo).split('\n');
    const numbers = new Map(
      lines.flatMap((line) => parseMountinfo(line).map((one) => [one, line.split(' ')[2]] as const)),
    );
    const mount = mountOf(path, [...numbers.keys()]);
    return mount && { ...mount, number: numbers.get(mount) ?? '' };
  }

  async #fileSystem(path: string, trail: readonly string[]): Promise<Below> {
    const mount = await this.mountAt(path);
    if (mount === undefined) return unknown(path);
    const { fsType, source, folder, number } = mount;
    if (withoutDisk.test(fsType)) return servedBy(mount.server ?? machineIn(source));
    if (fsType === 'zfs') return await this.#pool(source.replace(/[/@].*/, ''), trail);
    if (fsType === 'btrfs') {
      const members = await this.btrfsMembers(source);
      if (members.length > 0) return await this.#devices(members, trail);
      return unknown(`/dev/${await this.nameOf(source)} (btrfs)`);
    }
    // By number, since the source may be a name that does not exist, such as /dev/root.
    if (number.startsWith('0:')) return unknown(`${folder} (${fsType})`);
    return await this.#device(await this.nameOf(`/sys/dev/block/${number}`), trail);
  }

  async #device(name: string, trail: readonly string[]): Promise<Below> {
    const folder = await realpath(`${this.#root}/sys/class/block/${name}`);
    const has = await readdir(folder);
    if (has.includes('loop')) {
      const file = await readFile(`${folder}/loop/backing_file`, 'utf8');
      return together([layer(name), await this.below(file.trimEnd(), trail)]);
    }
    const lower = has.includes('partition') ? [basename(dirname(folder))] : await readdir(`${folder}/slaves`);
    // Such as NBD, or a volume of ZFS.
    if (lower.length === 0 && !has.includes('device'))
      return together([layer(name), unknown(`/dev/${name}`)]);
    return together([layer(name), servedBy(await this.#portalOf(folder)), await this.#devices(lower, trail)]);
  }

  /** The address of the iSCSI target of a disk, which sysfs lists below its session. */
  async #portalOf(folder: string): Promise<string | undefined> {
    const session = /\/session(\d+)\//.exec(folder)?.[1];
    if (session === undefined) return undefined;
    const file = `${this.#root}/sys/class/iscsi_connection/connection${session}:0/persistent_address`;
    return (await readFile(file, 'utf8').catch(() => '')).trim() || undefined;
  }

  async #devices(names: readonly string[], trail: readonly string[]): Promise<Below> {
    return together(await Promise.all(names.map((name) => this.#device(name, trail))));
  }

  /** A mount names only one of the devices. Empty if the others cannot be found. */
  async btrfsMembers(source: string): Promise<string[]> {
    const member = await this.nameOf(source);
    const all = `${this.#root}/sys/fs/btrfs`;
    for (const uuid of (await readdir(all)).filter((name) => /^[\da-f-]{36}$/.test(name))) {
      const members = await readdir(`${all}/${uuid}/devices`);
      if (members.includes(member)) return members;
    }
    return [];
  }

  async #pool(pool: string, trail: readonly string[]): Promise<Below> {
    const name = `the ZFS pool ${pool}`;
    const status =
      this.#pools.get(pool) ?? this.#runner.must(['zpool', 'status', '-LP', pool], { onStorage: true });
    this.#pools.set(pool, status);
    const vdevs = await status.then(vdevsIn, () => []);
    if (vdevs.length === 0) return together([layer(name), unknown(name)]);
    return together([layer(name), ...(await Promise.all(vdevs.map((path) => this.below(path, trail))))]);
  }
}
