import { realpath, stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import { firstOf } from '../../../util/words.ts';
import { archiveFiles } from './archive.ts';
import { FolderFiles, notReadable } from './folderFiles.ts';
import type { ForeignVm } from './foreignVm.ts';
import { fromOvf } from './fromOvf.ts';
import { fromVmx } from './fromVmx.ts';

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
        ? `There is no VM of VMware in ${place}.`
        : `There are several VMs in ${place}: ${firstOf(found, 5)}.`,
    remedy: 'Name the .vmx, .ovf or .ova of one VM.',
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

/** Opens the VM at `path` for `work`, which must call `mustBeUnchanged` before it relies on what it has read. */
export async function withSource<T>(
  path: string,
  signal: AbortSignal,
  work: (vm: ForeignVm, mustBeUnchanged: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const real = await realpath(path).catch(unreachable(path));
  const isFolder = (await stat(real)).isDirectory();
  const files = await FolderFiles.of(isFolder ? real : dirname(real)).catch(unreachable(path));
  try {
    const name = theOne(path, isFolder ? files.names : [basename(real)], ['.vmx', '.ovf', '.ova']);
    let vm: ForeignVm;
    if (/\.vmx$/i.test(name)) vm = await fromVmx(files, name);
    else if (/\.ovf$/i.test(name)) vm = await fromOvf(files, name, signal);
    else {
      const members = await archiveFiles(await files.open(name));
      vm = await fromOvf(members, theOne(name, members.names, ['.ovf']), signal);
    }
    return await work(vm, () => files.mustBeUnchanged());
  } finally {
    await files.close();
  }
}
