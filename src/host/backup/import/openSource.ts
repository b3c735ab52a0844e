import { realpath, stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import { firstOf } from '../../../util/words.ts';
import { archiveFiles } from './archive.ts';
import { FolderFiles, notReadable } from './folderFiles.ts';
import type { ForeignVm } from './foreignVm.ts';
import { headOf, markIn } from './formats.ts';
import { fromOvf } from './fromOvf.ts';
import { fromVmx } from './fromVmx.ts';

const remedy =
  'Name the .vmx, .ovf or .ova of one VM. Unpack any other archive first, and export a VM of another hypervisor as an OVA.';

/** macOS puts a `._X` beside each file that it copies. */
function theOne(place: string, names: readonly string[], endings: readonly string[]): string {
  const withEnding = (ending: string): string[] =>
    names.filter((name) => name.toLowerCase().endsWith(ending) && !name.startsWith('._'));
  const found = endings.map(withEnding).find(({ length }) => length > 0) ?? [];
  const [name] = found;
  if (name !== undefined && found.length === 1) return name;
  throw new MinimeError({
    kind: 'invalid-input',
    message:
      name === undefined
        ? `There is no ${endings.join(' or ')} in ${place}.`
        : `There are several VMs in ${place}: ${firstOf(found, 5)}.`,
    cause: name === undefined ? `It has ${firstOf(names, 10) || 'no files'}.` : undefined,
    remedy,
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

async function vmIn(files: FolderFiles, name: string, signal: AbortSignal): Promise<ForeignVm> {
  if (/\.vmt?x$/i.test(name)) return await fromVmx(files, name);
  if (/\.ovf$/i.test(name)) return await fromOvf(files, name, { signal, isArchive: false });
  const file = await files.open(name);
  const mark = markIn(await headOf(file));
  if (mark !== 'tar' && !/\.(?:ova|tar)$/i.test(name)) {
    const cause = mark && `Its format is ${mark}.`;
    throw new MinimeError({
      kind: 'invalid-input',
      message: `${name} is no .vmx, OVF or OVA.`,
      cause,
      remedy,
    });
  }
  const members = await archiveFiles(file);
  return await fromOvf(members, theOne(name, members.names, ['.ovf']), { signal, isArchive: true });
}

/** Opens the VM at `path` for `work`, which must call `mustBeUnchanged` before it relies on what it has read. */
export async function withSource<T>(
  path: string,
  signal: AbortSignal,
  work: (vm: ForeignVm, folder: FolderFiles) => Promise<T>,
): Promise<T> {
  const real = await realpath(path).catch(unreachable(path));
  const isFolder = (await stat(real)).isDirectory();
  const files = await FolderFiles.of(isFolder ? real : dirname(real)).catch(unreachable(path));
  try {
    const name = isFolder
      ? theOne(path, files.names, ['.vmx', '.ovf', '.ova', '.vmtx', '.tar'])
      : basename(real);
    return await work(await vmIn(files, name, signal), files);
  } finally {
    await files.close();
  }
}
