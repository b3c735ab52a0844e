import { execFile } from 'node:child_process';
import { stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import SSHConfig from 'ssh-config';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { limits, shownLimit } from '../../../../src/contract/limits.ts';
import { readSmallFile } from '../../files/readSmallFile.ts';
import { errorCode } from '../errors.ts';

/** How much of one configuration, with all that it includes, has been read so far. */
export interface ConfigSize {
  bytes: number;
  lines: number;
  files: number;
}

/**
 * Parses one ssh_config file. Null if it does not exist. Rejects with `invalid-input`, naming file and line,
 * for errors at which ssh would stop too. With `own`, also rejects if others can change the file, as ssh does
 * for ~/.ssh/config. Adds the file to `size`, and rejects if that is past a limit.
 */
export async function readConfigFile(
  file: string,
  options: { own: boolean; size: ConfigSize },
): Promise<SSHConfig | null> {
  let text: string;
  // Also a file that is missing takes time.
  options.size.files += 1;
  checkSize(options.size, file);
  try {
    text = (await readSmallFile(file, limits.sshConfig)).toString();
    if (options.own) await checkOwner(file);
  } catch (thrown) {
    if (errorCode(thrown) === 'ENOENT') return null;
    if (thrown instanceof MinimeError) throw thrown;
    const cause = thrown instanceof Error ? thrown.message : String(thrown);
    throw new MinimeError({ kind: 'invalid-input', message: `${file} cannot be read.`, cause });
  }
  options.size.bytes += Buffer.byteLength(text);
  options.size.lines += text.split('\n').length;
  checkSize(options.size, file);
  return parseConfig(text, file);
}

function checkSize(size: ConfigSize, file: string): void {
  for (const [used, limit, what] of [
    [size.bytes, limits.sshConfig, ''],
    [size.lines, limits.sshConfigLines, ' lines'],
    [size.files, limits.sshConfigFiles, ' files'],
  ] as const) {
    if (used <= limit.value) continue;
    throw new MinimeError({
      kind: 'invalid-input',
      message: `With ${file}, the SSH configuration has more than ${shownLimit(limit)}${what}.`,
      remedy: 'Shorten it, or move an Include into the Host block that needs it.',
    });
  }
}

/** Throws `invalid-input` with the line number. The parser itself reports no position. */
export function parseConfig(text: string, file: string): SSHConfig {
  text.split(/\r?\n/).forEach((line, index) => {
    const problem = problemOf(line);
    if (problem !== null) throw broken(file, index + 1, problem);
  });
  return SSHConfig.parse(text);
}

function problemOf(line: string): string | null {
  const trimmed = line.trim();
  if (trimmed === '' || trimmed.startsWith('#')) return null;
  const [, keyword, value] = /^([A-Za-z][A-Za-z0-9]*)(?:\s*=\s*|\s+)(\S.*)$/.exec(trimmed) ?? [];
  if (keyword === undefined || value === undefined) return 'it is not a keyword followed by a value';
  if (/^port$/i.test(keyword)) {
    const port = Number(/^"?(\d+)"?\s*(#.*)?$/.exec(value)?.[1]);
    if (!(port >= 1 && port <= 65535)) return `"${value}" is not a port number`;
  }
  try {
    SSHConfig.parse(trimmed);
    return null;
  } catch (error) {
    return error instanceof Error && /Missing value/.test(error.message)
      ? error.message
      : 'a quotation mark is not closed';
  }
}

/**
 * Like ssh on Debian and Ubuntu, accepts a group-writable file if the owner is the only member of the group.
 */
async function checkOwner(file: string): Promise<void> {
  const self = process.getuid?.();
  if (self === undefined) return; // Windows
  const { uid, gid, mode } = await stat(file);
  const refused = (cause: string, remedy: string) =>
    new MinimeError({
      kind: 'invalid-input',
      message: `${file} is not used because others can change it.`,
      cause,
      remedy,
    });
  if (uid !== self && uid !== 0) {
    throw refused(`It belongs to another user (uid ${uid}).`, `Make it yours: chown ${self} '${file}'`);
  }
  const permissions = (mode & 0o777).toString(8).padStart(4, '0');
  const remedy = `Make it yours alone: chmod 600 '${file}'`;
  if ((mode & 0o002) !== 0)
    throw refused(`Its permissions (${permissions}) let every user write to it.`, remedy);
  if ((mode & 0o020) !== 0 && !(await isOwnGroup(gid, uid))) {
    const cause = `Its permissions (${permissions}) let its group (gid ${gid}) write to it, and that group is not known to be yours alone.`;
    throw refused(cause, remedy);
  }
}

function broken(file: string, line: number, problem: string): MinimeError {
  return new MinimeError({
    kind: 'invalid-input',
    message: `${file}, line ${line}, is not valid SSH configuration: ${problem}.`,
    remedy: 'Correct the line; `ssh -G HOST` shows how ssh understands the file.',
  });
}

/**
 * True if this user is the only member of the group. Ubuntu creates such a group for each account, and with
 * umask 002 editors create group-writable files. Also false if this cannot be determined, for example without
 * getent (macOS).
 */
async function isOwnGroup(gid: number, uid: number): Promise<boolean> {
  try {
    const [group, accounts] = await Promise.all([getent('group', String(gid)), getent('passwd')]);
    return hasOnlyMember(group, accounts, gid, uid);
  } catch {
    return false;
  }
}

/**
 * `group` is the group's line in group(5), `accounts` the content of passwd(5). Members have it as their
 * primary group or are named in its line.
 */
export function hasOnlyMember(group: string, accounts: string, gid: number, uid: number): boolean {
  const fields = accounts.split('\n').map((line) => line.split(':'));
  const name = fields.find(([, , id]) => id === String(uid))?.[0];
  const primary = fields.filter(([, , , primaryGroup]) => primaryGroup === String(gid)).map(([each]) => each);
  const named = (group.trim().split(':')[3] ?? '').split(',').filter((each) => each !== '');
  const members = new Set([...primary, ...named]);
  return name !== undefined && members.size === 1 && members.has(name);
}

async function getent(...query: string[]): Promise<string> {
  return (await promisify(execFile)('getent', query, { timeout: 5_000 })).stdout;
}
