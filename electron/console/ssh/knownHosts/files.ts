import { randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { limits } from '../../../../src/contract/limits.ts';
import { ensureFolder } from '../../../../src/files/ensureFolder.ts';
import { oneAtATime } from '../../../../src/util/queue.ts';
import { readSmallFile } from '../../files/readSmallFile.ts';
import { errorCode } from '../errors.ts';
import {
  hashName,
  type IgnoredLine,
  type KnownHost,
  knownHostName,
  parseKnownHosts,
  typeOfKey,
} from './parse.ts';

/** Reads all files. A missing file counts as empty. Rejects with `storage` if one cannot be read. */
export async function readKnownHosts(
  files: readonly string[],
): Promise<{ entries: KnownHost[]; ignored: IgnoredLine[] }> {
  const parts = await Promise.all(
    files.map(async (file) => parseKnownHosts(await readIfPresent(file), file)),
  );
  return { entries: parts.flatMap((part) => part.entries), ignored: parts.flatMap((part) => part.ignored) };
}

async function readIfPresent(file: string): Promise<string> {
  try {
    // PowerShell appends UTF-16 and ssh appends UTF-8, so one file may have both. Entries are ASCII: without
    // the zero bytes and the undecodable byte order mark, both read the same.
    return (await readSmallFile(file, limits.knownHosts))
      .toString()
      .replaceAll('\0', '')
      .replace(/^\uFFFD+/gm, '');
  } catch (thrown) {
    if (errorCode(thrown) === 'ENOENT') return '';
    throw storage(`${file} cannot be read.`, thrown);
  }
}

/** Appends run one after the other, so that each sees whether the last one ended the line. */
const inTurn = oneAtATime();

/**
 * Appends a host key in a single O_APPEND write, which cannot be interleaved with those of other programs
 * such as ssh. Creates file and folder with access for the user only. Rejects with `storage`.
 */
export function appendKnownHost(
  file: string,
  host: { name: string; port: number },
  key: Buffer,
  options: { hashed: boolean },
): Promise<void> {
  const name = knownHostName(host.name, host.port);
  const salt = randomBytes(20);
  const written = options.hashed ? `|1|${salt.toString('base64')}|${hashName(name, salt)}` : name;
  const line = `${written} ${typeOfKey(key)} ${key.toString('base64')}\n`;
  return inTurn(() => appendLine(file, line));
}

async function appendLine(file: string, line: string): Promise<void> {
  try {
    await ensureFolder(dirname(file), 0o700);
    const handle = await open(file, 'a+', 0o600);
    try {
      const { size } = await handle.stat();
      const last = Buffer.alloc(1);
      if (size > 0) await handle.read(last, 0, 1, size - 1);
      await handle.appendFile(size > 0 && last[0] !== 0x0a ? `\n${line}` : line);
      await handle.sync();
    } finally {
      await handle.close();
    }
  } catch (thrown) {
    throw storage(`The host key cannot be written to ${file}.`, thrown);
  }
}

function storage(message: string, thrown: unknown): MinimeError {
  return new MinimeError(
    {
      kind: 'storage',
      message,
      cause: thrown instanceof Error ? thrown.message : String(thrown),
      remedy: 'Check the permissions of the file and its folder and the space on their disk.',
    },
    { cause: thrown },
  );
}
