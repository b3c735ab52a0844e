import { lstat, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import { firstOf } from '../../../util/words.ts';
import { archiveFiles } from './archive.ts';
import { FolderFiles, notReadable } from './folderFiles.ts';
import type { ForeignVm } from './foreignVm.ts';
import { headOf, markIn } from './formats.ts';
import { fromDisk, isDiskName } from './fromDisk.ts';
import { fromOvf } from './fromOvf.ts';
import { fromVmx } from './fromVmx.ts';
import { notImportable, wayFrom, whatToName } from './otherExports.ts';

/** The files that can stand for a VM. The first kind that a folder has counts. */
const kinds = [
  ...[/\.vmx$/i, /\.ovf$/i, /\.ova$/i, /\.vmtx$/i, /\.tar$/i].map((one) => (name: string) => one.test(name)),
  // Hyper-V's checkpoints lie beside their disk, whose import then says what to do about them.
  (name: string) => isDiskName(name) && !/\.avhdx?$/i.test(name),
];

/** Where an export of Hyper-V has its disks. */
const hyperVDisks = 'Virtual Hard Disks';

/** macOS puts a `._X` beside each file that it copies. */
function theOne(place: string, names: readonly string[]): string {
  const own = names.filter((name) => !name.startsWith('._'));
  const found = kinds.map((isOfKind) => own.filter(isOfKind)).find(({ length }) => length > 0) ?? [];
  const [name] = found;
  if (name === undefined) {
    throw new MinimeError({
      kind: 'invalid-input',
      message: `There is no .vmx, .ovf, .ova or disk image in ${place}.`,
      ...(wayFrom(own) ?? { cause: `It has ${firstOf(names, 10) || 'no files'}.`, remedy: whatToName }),
    });
  }
  if (found.length === 1) return name;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `There are several ${isDiskName(name) ? 'disks' : 'VMs'} in ${place}: ${firstOf(found, 5)}.`,
    remedy: isDiskName(name)
      ? 'Name the disk that the VM boots from.'
      : 'Name the file of one VM. If they are in an archive, unpack it first with "tar -xf".',
  });
}

const unreachable =
  (path: string) =>
  (error: NodeJS.ErrnoException): never => {
    if (error.code !== 'ENOENT') throw notReadable(path, error.message);
    throw new MinimeError({
      kind: 'not-found',
      message: `There is no ${path} on this host.`,
      remedy: 'Copy the files of the VM to this host, or mount their share.',
    });
  };

type Wanted = Parameters<typeof fromDisk>[2];

async function vmIn(
  files: FolderFiles,
  name: string,
  wanted: Wanted,
  signal: AbortSignal,
): Promise<ForeignVm> {
  if (/\.vmt?x$/i.test(name)) return await fromVmx(files, name);
  if (/\.ovf$/i.test(name)) return await fromOvf(files, name, { signal, isArchive: false });
  const file = await files.open(name);
  const isArchive =
    /\.(?:ova|tar)$/i.test(name) || (!isDiskName(name) && markIn(await headOf(file)) === 'tar');
  if (!isArchive) return await fromDisk(files, name, wanted);
  const members = await archiveFiles(file);
  const described = members.names.filter((one) => /\.ovf$/i.test(one));
  if (described.length === 0) throw notImportable(name, 'tar', members.names);
  return await fromOvf(members, theOne(name, described), { signal, isArchive: true });
}

const onDevice = (path: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${path} is a block device, and an import reads only files.`,
    remedy:
      'Make a VM that uses it with "virt-install --import". Or copy it with "qemu-img convert -f raw -O qcow2", and import the result.',
  });

/** The folder that has the files of the VM, and the file that the admin has named, if any. */
async function placeOf(path: string): Promise<{ folder: string; name?: string }> {
  const real = await realpath(path).catch(unreachable(path));
  const found = await stat(real);
  if (found.isBlockDevice()) throw onDevice(path);
  if (!found.isDirectory()) return { folder: dirname(real), name: basename(real) };
  // A link in a foreign export could lead to the disks of this host.
  const disks = await lstat(join(real, hyperVDisks)).catch(() => undefined);
  return { folder: disks?.isDirectory() === true ? join(real, hyperVDisks) : real };
}

/** Opens the VM at `path` for `work`, which must call `mustBeUnchanged` before it relies on what it has read. */
export async function withSource<T>(
  path: string,
  signal: AbortSignal,
  work: (vm: ForeignVm, folder: FolderFiles) => Promise<T>,
  wanted: Wanted = {},
): Promise<T> {
  const { folder, name } = await placeOf(path);
  const files = await FolderFiles.of(folder).catch(unreachable(path));
  try {
    return await work(await vmIn(files, name ?? theOne(folder, files.names), wanted, signal), files);
  } finally {
    await files.close();
  }
}
