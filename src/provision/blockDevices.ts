import { z } from 'zod';
import type { BlockDevice, Signature } from '../contract/host-api/blockDevice.ts';
import { withoutLineBreak } from './namesInLines.ts';

interface LsblkDevice {
  /** Full path. */
  name: string;
  type: string;
  size: number;
  ro: boolean;
  wwn: string | null;
  serial: string | null;
  'maj:min': string;
  mountpoint: string | null;
  children?: LsblkDevice[] | undefined;
}

const optionalText = z
  .string()
  .nullish()
  .transform((value) => value ?? null);
const lsblkDevice: z.ZodType<LsblkDevice> = z.object({
  name: z.string(),
  type: z.string(),
  size: z.coerce.number(),
  // Older versions print "0" and "1".
  ro: z.union([z.boolean(), z.enum(['0', '1']).transform((value) => value === '1')]),
  wwn: optionalText,
  serial: optionalText,
  'maj:min': z.string(),
  mountpoint: optionalText,
  get children() {
    return z.array(lsblkDevice).optional();
  },
});
const lsblkSchema = z.object({ blockdevices: z.array(lsblkDevice) });

/**
 * Only columns that every lsblk with --json supports. PATH was added in util-linux 2.33, MOUNTPOINTS in 2.37.
 */
const LSBLK = [
  ...['lsblk', '--json', '--bytes', '--paths', '--output'],
  'NAME,TYPE,SIZE,RO,WWN,SERIAL,MAJ:MIN,MOUNTPOINT',
];

/**
 * Lists every block device node under /dev with its major and minor number in hex. Follows symbolic links.
 */
const DEVICE_NODES = [
  ...[
    'find',
    '-L',
    '/dev',
    '(',
    '-path',
    '/dev/fd',
    '-o',
    '-path',
    '/dev/shm',
    '-o',
    '-path',
    '/dev/pts',
    ')',
    '-prune',
  ],
  ...['-o', '-type', 'b', ...withoutLineBreak],
  ...['-exec', 'stat', '--dereference', '--format=%t:%T %n', '{}', '+'],
];

/** Device types that can hold a poison-pill or quorum disk. */
const usable = /^(disk|part|lvm|mpath|loop|crypt|md|linear|raid\d+|vdo)$/;

/**
 * The devices that exist under /dev, except those too small to hold anything. lsblk reads sysfs, which may
 * list more devices: in a container, those of the machine.
 */
export function readBlockDevices(lsblkJson: string, deviceNodes: string): BlockDevice[] {
  const names = new Map<string, string[]>();
  for (const line of deviceNodes.split('\n')) {
    const [numbers = '', ...rest] = line.split(' ');
    const [major = '', minor = ''] = numbers.split(':');
    if (rest.length === 0) continue;
    const key = `${Number.parseInt(major, 16)}:${Number.parseInt(minor, 16)}`;
    names.set(key, [...(names.get(key) ?? []), rest.join(' ')]);
  }
  const found = new Map<string, BlockDevice>();
  const visit = (device: LsblkDevice): void => {
    device.children?.forEach(visit);
    const own = names.get(device['maj:min']);
    if (own === undefined || !usable.test(device.type) || device.size < 1024 * 1024) return;
    const path = own.includes(device.name) ? device.name : ([...own].sort(byLength)[0] ?? device.name);
    const usedBy = userOf(device);
    const identity = device.wwn ?? device.serial;
    found.set(device['maj:min'], {
      path,
      aliases: own.filter((name) => name !== path).sort(),
      size: device.size,
      multipath: device.type === 'mpath',
      ...(device.type === 'part' ? { isPart: true } : {}),
      readOnly: device.ro,
      ...(identity === null ? {} : { identity }),
      ...(usedBy === undefined ? {} : { usedBy }),
    });
  };
  lsblkSchema.parse(JSON.parse(lsblkJson)).blockdevices.forEach(visit);
  return [...found.values()].sort((a, b) => a.path.localeCompare(b.path));
}

/** Runs read-only commands on a host as root. */
export interface Commands {
  /** Resolves whatever the exit code. */
  exec(...argv: readonly string[]): Promise<{ code: number; stdout: string; stderr: string }>;
  /** Resolves with standard output. Rejects if the exit code is not zero. */
  output(...argv: readonly string[]): Promise<string>;
}

/** The type of signature of a device that cannot be read. Like any other, it keeps the device from being used. */
export const UNREADABLE = 'unreadable';

/**
 * Runs blkid once per device: given several, it stops at the first empty one. It does not recognise SBD disks, and
 * prints nothing about contradictory signatures (code 8). Code 2 stands both for "nothing found" and for a failed
 * read, so a device is empty only if its first and last MiB, where signatures are, can be read.
 */
const PROBE_EACH = `
has_ends() {
  [ -b "$1" ] || return 0
  size=$(blockdev --getsize64 "$1") && [ "$size" -gt 0 ] || return
  for skip in 0 $((size > 1048576 ? size / 65536 - 16 : 0)); do
    dd if="$1" of=/dev/null bs=65536 skip=$skip count=17 status=none || return
  done
}
for device do
  found=$(blkid --probe --output export "$device")
  case $?:$found in
    0:*[!_]TYPE=*) ;;
    8:*) found='TYPE=several contradictory signatures' ;;
    [02]:*) has_ends "$device" || found=TYPE=${UNREADABLE} ;;
    *) found=TYPE=${UNREADABLE} ;;
  esac
  magic=$(head -c 8 -- "$device") || found=TYPE=${UNREADABLE}
  [ "$magic" != SBD_SBD_ ] || found=TYPE=sbd
  printf '%s\\nDEVNAME=%s\\n\\n' "$found" "$device"
done`;

/** Its output is for `readSignatures`. */
export const signaturesCommand = (paths: readonly string[]): string[] => [
  'sh',
  '-c',
  PROBE_EACH,
  'sh',
  ...paths,
];

/** All block devices of a host that a cluster could use, with their content. */
export async function blockDevices(commands: Commands): Promise<BlockDevice[]> {
  // `find` fails if a node disappears while it runs, but its output is still valid.
  const [list, nodes] = await Promise.all([commands.output(...LSBLK), commands.exec(...DEVICE_NODES)]);
  const devices = readBlockDevices(list, nodes.stdout);
  if (devices.length === 0) return [];
  const paths = devices.map((device) => device.path);
  const known = readSignatures(await commands.output(...signaturesCommand(paths)));
  return devices.map((device) => {
    const signature = known.get(device.path);
    return signature === undefined ? device : { ...device, signature };
  });
}

/** The device with this name or alias. */
export function deviceNamed(devices: readonly BlockDevice[], path: string): BlockDevice | undefined {
  return devices.find((device) => device.path === path || device.aliases.includes(path));
}

/** Reads the output of `blkid --probe --output export`: one block of KEY=value lines per device. */
export function readSignatures(blkidExport: string): Map<string, Signature> {
  const signatures = new Map<string, Signature>();
  for (const block of blkidExport.split(/\n\s*\n/)) {
    const values = Object.fromEntries(
      block.split('\n').map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
    );
    const type =
      values['TYPE'] ?? (values['PTTYPE'] === undefined ? undefined : `${values['PTTYPE']} partition table`);
    if (values['DEVNAME'] === undefined || type === undefined) continue;
    signatures.set(values['DEVNAME'], {
      type,
      // blkid escapes special characters with a backslash.
      ...(values['LABEL'] === undefined ? {} : { label: values['LABEL'].replace(/\\(.)/g, '$1') }),
      ...(values['UUID'] === undefined ? {} : { uuid: values['UUID'] }),
    });
  }
  return signatures;
}

function userOf(device: LsblkDevice): string | undefined {
  const { mountpoint } = device;
  if (mountpoint !== null) return mountpoint === '[SWAP]' ? 'used as swap space' : `mounted on ${mountpoint}`;
  const children = device.children ?? [];
  if (children.length === 0) return undefined;
  return children.every((child) => child.type === 'part')
    ? 'has partitions'
    : `used by ${children.map((child) => child.name).join(', ')}`;
}

function byLength(a: string, b: string): number {
  return a.length - b.length || a.localeCompare(b);
}
