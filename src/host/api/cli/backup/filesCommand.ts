import { once } from 'node:events';
import type { Command } from 'commander';
import {
  type FileEntry,
  type FilePlace,
  lacksFinding,
  type Unreadable,
  type Volume,
} from '../../../../contract/backups/pointFiles.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { inSentences } from '../../../../contract/finding.ts';
import { printableLine } from '../../../../contract/printable.ts';
import { size } from '../../../../util/words.ts';
import { bytesOf } from '../../../backup/restore/files/byteNames.ts';
import { openGuestFiles } from '../../../backup/restore/files/openGuestFiles.ts';
import type { PointFiles } from '../../../backup/restore/files/pointFiles.ts';
import type { Terminal } from '../context.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import { anyKeyOption, type BackupContext, jsonOption, repositoryCommand } from './context.ts';
import { type FindOptions, findPoint } from './findPoints.ts';

interface FilesFlags extends FindOptions {
  get?: boolean;
  json?: boolean;
}

/** `vmcl backup files`: lists and extracts files of a restore point, for an admin at a shell. */
export function addFilesCommand(backup: Command, context: BackupContext): void {
  const { platform, runner, terminal, finish } = context;
  const open = openGuestFiles(runner, platform.host.machine);

  repositoryCommand(
    backup,
    'files <vm> <point> [path]',
    'list what is in a restore point: its file systems, or a folder such as /dev/vda1/etc',
  )
    .option('--get', 'write the file to standard output, or the folder as .tar.gz')
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string, name: string, path: string | undefined, flags: FilesFlags) => {
      const { point, points } = await findPoint(platform, flags, vm, name);
      const exitCode = await untilStopped(async (signal) => {
        const files = await open({ images: platform.images, point, points, signal });
        try {
          if (flags.get === true) return await writeFiles(files, path, terminal, signal);
          await printListing(
            files,
            path,
            flags.json === true,
            (text) => void terminal.output.write(`${text}\n`),
          );
          return exitCodes.done;
        } finally {
          await files.close();
        }
      });
      finish(exitCode);
    });
}

export async function printListing(
  files: PointFiles,
  path: string | undefined,
  json: boolean,
  say: (text: string) => void,
): Promise<void> {
  const { volumes } = files;
  if (path === undefined) {
    say(json ? JSON.stringify({ volumes }) : volumes.map(describeVolume).join('\n'));
    return;
  }
  const { entries, left } = await files.list(await placeOf(files, path));
  say(json ? JSON.stringify({ entries, left }) : entries.map(describeEntry).join('\n'));
  if (!json && left > 0) say(`and ${left} more`);
}

/** Resolves with the exit code. */
export async function writeFiles(
  files: PointFiles,
  path: string | undefined,
  { output, error: errors }: Pick<Terminal, 'output' | 'error'>,
  signal: AbortSignal,
): Promise<number> {
  const { volume, folders } = await placeOf(files, path ?? '');
  const { data, lacks } = await files.read({
    volume,
    folders: folders.slice(0, -1),
    names: folders.slice(-1),
  });
  for await (const chunk of data) {
    signal.throwIfAborted();
    try {
      if (!output.write(chunk)) await once(output, 'drain');
    } catch (error) {
      // The reader has all that it wants.
      if ((error as NodeJS.ErrnoException).code === 'EPIPE') return exitCodes.done;
      throw error;
    }
  }
  const lacking = lacks?.();
  if (lacking === undefined) return exitCodes.done;
  errors.write(`${inSentences(lacksFinding(lacking))}\n`);
  // Most guests mount something below their root. A script that fetches the root has got what it asked for.
  const isWhole = lacking.mountPoints === lacking.count && lacking.first[0]?.path !== folders.at(-1);
  return isWhole ? exitCodes.done : exitCodes.partly;
}

/** `path`: name of the file system in the VM, followed by the path inside it. */
async function placeOf(files: PointFiles, path: string): Promise<FilePlace> {
  const { volumes } = files;
  const placeIn = (volume: string, whole: string): FilePlace => ({
    volume,
    folders: whole
      .slice(volume.length)
      .split('/')
      .filter((part) => part !== '' && part !== '.'),
  });
  // The name of a btrfs subvolume begins with that of its partition, whose top folder may or may not lead to it.
  const [outer, ...inner] = volumes
    .map(({ name }) => name)
    .filter((name) => `${path}/`.startsWith(`${name}/`))
    .sort((a, b) => a.length - b.length);
  const subvolume = inner.at(-1);
  if (outer !== undefined) {
    if (subvolume === undefined) return placeIn(outer, path);
    const leadsThere = await files.list(placeIn(outer, subvolume)).then(
      ({ entries }) => entries.length > 0,
      () => false,
    );
    return placeIn(leadsThere ? outer : subvolume, path);
  }
  throw new MinimeError({
    kind: 'not-found',
    message: `${path === '' ? 'No path is given, which' : path} begins with no file system of this restore point.`,
    remedy: `It has ${volumes.map(({ name }) => name).join(', ') || 'none'}. For example: ${volumes[0]?.name ?? '/dev/vda1'}/etc`,
  });
}

const note = (why: Unreadable | undefined): string =>
  why === undefined ? '' : `(${[why.cause, why.remedy ?? []].flat().join(' ')})`;

const describeVolume = ({ name, type, label, size: bytes, unreadable }: Volume): string =>
  [name, type, ...(bytes === undefined ? [] : [size(bytes)]), label, note(unreadable)]
    .filter((part) => part !== '')
    .map(printableLine)
    .join('  ');

/** Always one line, whatever characters the name contains. */
const describeEntry = ({ name, kind, size: bytes, changedAt, unreadable }: FileEntry): string =>
  [
    changedAt === undefined
      ? ''.padEnd(16)
      : new Date(changedAt).toISOString().slice(0, 16).replace('T', ' '),
    (kind === 'file' ? String(bytes) : kind).padStart(12),
    bytesOf(name)
      .toString()
      .replace(/\p{Cc}/gu, '?') + (kind === 'folder' ? '/' : ''),
    ...(unreadable === undefined ? [] : [note(unreadable)]),
  ].join('  ');
