import { stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { VmRecord } from '../../../../ports/hypervisor.ts';
import type { SoughtDevice } from '../../../../ports/volumes.ts';
import { readAll } from '../../readProc.ts';
import { pathOf } from '../definitions/disk.ts';
import { areDifferent, identityOfBlock, numberOf } from '../devices/blockIdentity.ts';
import { deviceFolder, linkAt, namesIn, textAt } from '../devices/sysfs.ts';

/* Finds what uses a block device. Devices are compared by their numbers, since each has many names. */

const byNumber = '/sys/dev/block';
const byName = '/sys/class/block';

/** These programs open every device, and keep no data on any. */
const onlookers = /udev|^(multipathd|blkid|udisksd|smartd)$/;

/** Undefined unless the path leads to a block device. Other folders than /dev may lie on storage that hangs. */
export async function deviceNumber(path: string, isDevice = path.startsWith('/dev/')) {
  const found = isDevice ? await stat(path).catch(() => undefined) : undefined;
  return found?.isBlockDevice() === true ? numberOf(found.rdev) : undefined;
}

export const folderOfDevice = (number: string): Promise<string> => deviceFolder(join(byNumber, number));
const numberAt = (folder: string): Promise<string> => textAt(join(folder, 'dev'));

const listedIn = async (folder: string): Promise<string[]> =>
  await Promise.all((await namesIn(folder)).map((name) => deviceFolder(join(byName, name))));

/** The partitions of a device, and the volumes, arrays and loop devices that are made from it. */
async function partsOf(folder: string): Promise<string[]> {
  const parts = await listedIn(join(folder, 'holders'));
  for (const name of await namesIn(folder))
    if (name.startsWith(basename(folder)) && (await textAt(join(folder, name, 'partition'))) !== '')
      parts.push(join(folder, name));
  const own = await numberAt(folder);
  for (const loop of (await namesIn(byName)).filter((name) => /^loop\d+$/.test(name)))
    if ((await deviceNumber(await fileOfLoop(join(byName, loop)))) === own)
      parts.push(await deviceFolder(join(byName, loop)));
  return parts;
}

const fileOfLoop = (folder: string): Promise<string> => textAt(join(folder, 'loop/backing_file'));

/** The devices that a device is a part of. */
async function wholesOf(folder: string): Promise<string[]> {
  const below = await deviceNumber(await fileOfLoop(folder));
  return [
    ...(await listedIn(join(folder, 'slaves'))),
    ...((await textAt(join(folder, 'partition'))) === '' ? [] : [dirname(folder)]),
    ...(below === undefined ? [] : [await folderOfDevice(below)]),
  ];
}

/** The device itself, and all that `next` leads to, step by step. */
async function reached(folder: string, next: (folder: string) => Promise<string[]>): Promise<string[]> {
  const found = new Set([folder]);
  for (const each of found) for (const other of await next(each)) found.add(other);
  return [...found];
}

const numbersAt = async (folders: readonly string[]): Promise<Set<string | undefined>> =>
  new Set(await Promise.all(folders.map(numberAt)));

/** The path and the number of each device or file that a VM names, with its backing images. */
async function disksOf({ spec }: VmRecord): Promise<{ path: string; number: string | undefined }[]> {
  const paths = spec.disks.flatMap(({ source, below = [] }) => [
    { path: pathOf(source) ?? '', isDevice: source?.kind === 'block' || undefined },
    { path: (source?.kind === 'file' && source.real) || '', isDevice: undefined },
    ...below.map((path) => ({ path, isDevice: undefined })),
  ]);
  return await Promise.all(
    paths
      .filter(({ path }) => path !== '')
      .map(async ({ path, isDevice }) => ({ path, number: await deviceNumber(path, isDevice) })),
  );
}

const linesOf = async (path: string): Promise<string[][]> =>
  (await readAll(path)).split('\n').map((line) => line.split(/\s+/));

async function mountsOn(numbers: ReadonlySet<string | undefined>): Promise<string[]> {
  const uses: string[] = [];
  for (const fields of await linesOf('/proc/self/mountinfo')) {
    // btrfs reports a number that no device has, so its source counts too.
    const source = fields[fields.indexOf('-') + 2] ?? '';
    if (numbers.has(fields[2]) || numbers.has(await deviceNumber(source)))
      uses.push(`mounted on ${fields[4]}`);
  }
  for (const [path = ''] of await linesOf('/proc/swaps'))
    if (numbers.has(await deviceNumber(path))) uses.push('used as swap space');
  return uses;
}

/** QEMU, SBD and servers of iSCSI or NBD open a device without claiming it, so the kernel would let it be overwritten. */
async function programsOn(numbers: ReadonlySet<string | undefined>): Promise<string[]> {
  const uses: string[] = [];
  const others = (await namesIn('/proc')).filter(
    (name) => /^\d+$/.test(name) && name !== String(process.pid),
  );
  for (const pid of others) {
    const folder = join('/proc', pid, 'fd');
    // A process may end at any moment, and not even root may look into all of them.
    const opened = await Promise.all(
      (await namesIn(folder).catch(() => [])).map(async (name) => {
        const link = await linkAt(join(folder, name)).catch(() => '');
        return await deviceNumber(join(folder, name), link.startsWith('/dev/'));
      }),
    );
    if (!opened.some((number) => numbers.has(number))) continue;
    const program = await textAt(join('/proc', pid, 'comm'));
    if (program !== '' && !onlookers.test(program)) uses.push(`open in ${program} (process ${pid})`);
  }
  return uses;
}

/** `countsHolders`: a device is used if another is made from it, even if nothing uses that one. */
async function usesAt(folder: string, vms: readonly VmRecord[], countsHolders: boolean): Promise<string[]> {
  const [parts, wholes] = [await reached(folder, partsOf), await reached(folder, wholesOf)];
  const [inside, overlapping] = [await numbersAt(parts), await numbersAt([...parts, ...wholes])];
  const files = await Promise.all(wholes.map(fileOfLoop));
  const uses: string[] = [];
  const own = await numberAt(folder);
  for (const vm of vms) {
    const disks = await disksOf(vm);
    if (disks.some(({ number }) => number === own)) uses.push(`a disk of the VM ${vm.name}`);
    else if (disks.some(({ path, number }) => overlapping.has(number) || files.includes(path)))
      uses.push(`storage that the VM ${vm.name} has data on`);
  }
  uses.push(...(await mountsOn(inside)));
  for (const part of countsHolders ? parts.slice(1) : [])
    if ((await textAt(join(part, 'partition'))) === '')
      uses.push(`held by ${(await textAt(join(part, 'dm/name'))) || basename(part)}`);
  return uses.length > 0 ? uses : await programsOn(inside);
}

export async function usesOf(path: string, vms: readonly VmRecord[]): Promise<string[]> {
  const number = await deviceNumber(path, true);
  return number === undefined ? [] : await usesAt(await folderOfDevice(number), vms, true);
}

/**
 * The same path counts as the same device unless the identities differ. An LVM volume has no device on a host on
 * which it is not active, so the paths in definitions count too. Multipath holds a disk on every host that sees it.
 */
export async function usesOfShared({ path, identity }: SoughtDevice, vms: readonly VmRecord[]) {
  const isOther = areDifferent(identity, await identityOfBlock(path));
  const paths = isOther ? [] : [path];
  for (const name of identity === undefined ? [] : await namesIn(byName))
    if ((await identityOfBlock(join('/dev', name))) === identity) paths.push(join('/dev', name));
  const uses: string[] = [];
  for (const each of paths) {
    const number = await deviceNumber(each);
    if (number !== undefined) uses.push(...(await usesAt(await folderOfDevice(number), vms, false)));
  }
  for (const vm of isOther ? [] : vms)
    if ((await disksOf(vm)).some((disk) => disk.path === path)) uses.push(`a disk of the VM ${vm.name}`);
  return [...new Set(uses)];
}
