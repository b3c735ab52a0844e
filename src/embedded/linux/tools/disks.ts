import { createHash } from 'node:crypto';
import { poisonPillDisk, sharedFolder } from '../../world/sharedStorage.ts';
import { fails, says, succeeds, type Tool, valueOf, yesOrNo } from '../tool.ts';
import { contentOf } from './files.ts';

const poisonPill = 'SBD_SBD_';
const sectorBytes = 512;

/** Storage: one block device and one folder, both shared by all hosts. */
export const diskTools: Record<string, Tool> = {
  lsblk: ({ system }) => {
    const device = system.at(poisonPillDisk);
    const all = device === undefined ? [] : [{ path: poisonPillDisk, size: device.size }];
    return says(
      JSON.stringify({
        blockdevices: all.map(({ path, size }) => ({
          name: path,
          type: 'disk',
          size,
          ro: false,
          wwn: null,
          serial: 'embedded-poison-pill',
          'maj:min': '253:0',
          mountpoint: null,
        })),
      }),
    );
  },

  findmnt: () =>
    says(
      JSON.stringify({
        filesystems: [{ target: sharedFolder, fstype: 'nfs4', source: 'embedded:/shared' }],
      }),
    ),

  blockdev: () => succeeds,

  /** There are no symbolic links. */
  realpath: ({ args, system }) => {
    const path = args.at(-1) ?? '';
    return system.at(path) === undefined
      ? fails(`realpath: ${path}: No such file or directory`)
      : says(`${path}\n`);
  },

  cat: ({ args }) =>
    args[0] === '/proc/self/mountstats'
      ? says(`device embedded:/shared mounted on ${sharedFolder} with fstype nfs4\n`)
      : fails('cat: an embedded host shows only its mounts'),

  'mkfs.ext4': async ({ args, cluster, system }) => {
    const path = args.at(-1) ?? '';
    const entry = system.at(path);
    if (entry === undefined) return fails(`The file ${path} does not exist and no size was specified.`);
    const signature = { type: 'ext4', label: valueOf(args, '-L') ?? '', uuid: valueOf(args, '-U') ?? '' };
    system.treeOf(path).put(path, { ...entry, signature });
    const disk = cluster.disks.get(/quorum-(.+)\.img/.exec(path)?.[1] ?? '');
    if (disk !== undefined) await cluster.folders.format(disk);
    return succeeds;
  },

  mountpoint: ({ args, boot }) => yesOrNo(boot.mounts.has((args.at(-1) ?? '').split('/').at(-1) ?? '')),

  dd: ({ args, system }) => {
    const device = args.find((arg) => arg.startsWith('of='))?.slice('of='.length) ?? '';
    const entry = system.at(device);
    if (!args.includes('if=/dev/zero') || entry?.kind !== 'block')
      return fails('dd: only zeros, only to a device');
    system.treeOf(device).put(device, { ...entry, bytes: Buffer.alloc(0) });
    return succeeds;
  },

  /** No image is attached to a loop device. */
  losetup: () => says(''),

  sbd: ({ args, system }) => {
    const device = valueOf(args, '-d') ?? '';
    const entry = system.at(device);
    if (entry?.kind !== 'block') return fails(`sbd: opening ${device} failed.`);
    const newcomer = valueOf(args, 'allocate');
    if (newcomer !== undefined) {
      system.treeOf(device).put(device, { ...entry, bytes: withSlot(entry.bytes, newcomer) });
      return succeeds;
    }
    if (args.at(-1) !== 'create') return fails('sbd: an embedded host can only create and allocate');
    const times = { watchdogS: Number(valueOf(args, '-1')), msgwaitS: Number(valueOf(args, '-4')) };
    system.treeOf(device).put(device, { ...entry, bytes: poisonPillHeader(device, times) });
    return succeeds;
  },
};

/** Output of `blkid --probe --output export`. */
function signatureText(
  path: string,
  signature: { type: string; label: string; uuid: string } | undefined,
): string {
  if (signature === undefined) return '';
  const { type, label, uuid } = signature;
  return `DEVNAME=${path}\nLABEL=${label}\nUUID=${uuid}\nTYPE=${type}\n`;
}

/** Typical for a disk on a good network. */
const readMicroseconds = 2000;

/** Shell scripts that deployment runs for disks, each recognised by a text that only it contains. */
export const diskScripts: readonly { says: string; run: Tool }[] = [
  {
    says: 'blkid --probe',
    run: ({ args, system }) =>
      says(
        args
          .map((path) => {
            const entry = system.at(path);
            if (entry === undefined) return `DEVNAME=${path}\nTYPE=unreadable\n`;
            const isPoisonPill = entry.bytes.toString('latin1', 0, poisonPill.length) === poisonPill;
            return isPoisonPill ? `DEVNAME=${path}\nTYPE=sbd\n` : signatureText(path, entry.signature);
          })
          .join('\n'),
      ),
  },
  // Takes a lock in a shared folder, or looks for it.
  { says: 'F_OFD_GETLK', run: () => says('locked\n') },
  {
    says: 'date +%s%N',
    run: ({ args: [path = '', samples = '0'], system }) =>
      system.at(path) === undefined
        ? fails('No such file or directory')
        : says(`${String(readMicroseconds)}\n`.repeat(Number(samples))),
  },
  { says: 'losetup', run: () => succeeds },
  {
    says: 'sha256sum',
    run: ({ args: [path = ''], system }) => {
      const entry = system.at(path);
      if (entry === undefined) return fails('No such file or directory');
      const hash = createHash('sha256')
        .update(contentOf(entry, 16 * 65_536))
        .digest('hex');
      return says(`${hash}  -\n`);
    },
  },
  // Last, since the scripts that hash and measure contain this one.
  {
    says: 'O_DIRECT',
    run: ({ args: [path = '', bytes = '0'], system }) => {
      const entry = system.at(path);
      if (entry === undefined) return fails('No such file or directory');
      return says(contentOf(entry, Number(bytes)).toString('hex'));
    },
  },
];

/** The header as SBD writes it: magic, version, number of slots, sector size, timeouts, UUID (sbd(8)). */
function poisonPillHeader(device: string, times: { watchdogS: number; msgwaitS: number }): Buffer {
  const header = Buffer.alloc(sectorBytes);
  header.write(poisonPill, 0, 'latin1');
  header.writeUInt8(2, 8);
  header.writeUInt8(255, 9);
  header.writeUInt32BE(sectorBytes, 12);
  header.writeUInt32BE(times.watchdogS, 16);
  header.writeUInt32BE(1, 20);
  header.writeUInt32BE(1, 24);
  header.writeUInt32BE(times.msgwaitS, 28);
  createHash('md5')
    .update(`${device} ${String(times.msgwaitS)}`)
    .digest()
    .copy(header, 33);
  return header;
}

/** Appends a slot to the used part of a poison-pill disk: a sector with the host's name, and its empty mailbox. */
function withSlot(used: Buffer, name: string): Buffer {
  const slot = Buffer.alloc(2 * sectorBytes);
  slot.writeUInt8(1, 0);
  slot.write(name, 1);
  return Buffer.concat([used, slot]);
}
