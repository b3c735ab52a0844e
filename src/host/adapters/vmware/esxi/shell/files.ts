import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { VmwareHost } from '../../../../ports/vmware.ts';
import { quoted, type RunOptions, type Shell } from '../../ssh/shell.ts';
import { failure } from '../../wire/failures.ts';
import { cannot } from './output.ts';
import type { Jobs } from './tools.ts';

const transferMs = 300_000;

/** As one word, which no tool takes for an option. */
export function pathWord(path: string): string {
  if (path.startsWith('/') && !path.split('/').includes('..')) return quoted(path);
  throw new MinimeError({ kind: 'invalid-input', message: `${path} is not an absolute path.` });
}

/** The folder directly in a datastore in which a path lies. */
export const topFolderOf = (path: string): string => posix.normalize(path).split('/').slice(0, 5).join('/');

/** Fails as a tool would. */
const failWith = (text: string): string => `{ echo '${text}' >&2; exit 1; }`;
export const mustBeNew = (word: string): string =>
  `if [ -e ${word} ] || [ -L ${word} ]; then ${failWith('File exists')}; fi`;

/** Returns standard output. `what`: for the error. */
export async function must(
  shell: Shell,
  what: string,
  script: string,
  options?: RunOptions,
): Promise<Buffer> {
  const { code, stdout, stderr } = await shell.run(script, options);
  if (code !== 0) throw cannot(shell.name, what, stderr || stdout.toString());
  return stdout;
}

export async function readFile(shell: Shell, path: string, limit: number): Promise<Buffer> {
  const error = failure(
    'invalid-input',
    `${path} on ${shell.name} has more than ${limit} bytes.`,
    'Check that file.',
  );
  const timeoutMs = limit > 2 ** 24 ? { timeoutMs: transferMs } : {};
  return await must(shell, `read ${path}`, `cat ${pathWord(path)}`, {
    most: { bytes: limit, error },
    ...timeoutMs,
  });
}

type Files = Pick<
  VmwareHost,
  'readFile' | 'writeFile' | 'list' | 'makeFolder' | 'renameFolder' | 'removeOwnFolder'
>;

export const filesOf = (shell: Shell, jobs: Jobs, ownPrefix: string): Files => ({
  readFile: (path, limit) => readFile(shell, path, limit),

  async writeFile(path, bytes) {
    const target = pathWord(path);
    const temporary = pathWord(`${posix.dirname(path)}/${ownPrefix}${randomBytes(6).toString('hex')}.new`);
    // To `cat`, a connection that breaks looks like the end of the file.
    const script = `if [ -d ${target} ]; then ${failWith('File exists')}; fi
      cat >${temporary} && [ $(wc -c <${temporary}) -eq ${bytes.length} ] && mv -f ${temporary} ${target} && exit
      rm -f ${temporary}; exit 1`;
    await must(shell, `write ${path}`, script, { input: bytes, timeoutMs: transferMs });
  },

  async list(folder) {
    // Only a slash is in no name. A pattern that matches nothing stands for itself.
    const script = `[ -d ${pathWord(folder)} ] || ${failWith('No such file or directory')}
      cd ${pathWord(folder)} || exit
      for name in * .*; do case $name in '*' | '.*') [ -e "$name" ] || continue;; esac; printf '%s/' "$name"; done`;
    const names = (await must(shell, `list ${folder}`, script)).toString().split('/');
    return names.filter((name) => !['', '.', '..'].includes(name));
  },

  async makeFolder(path) {
    await must(shell, `create ${path}`, `${mustBeNew(pathWord(path))}; mkdir ${pathWord(path)}`);
  },

  async renameFolder(from, to) {
    await must(shell, `rename ${from}`, `${mustBeNew(pathWord(to))}; mv ${pathWord(from)} ${pathWord(to)}`);
  },

  async removeOwnFolder(path) {
    const [, datastore, name] = /^(\/vmfs\/volumes\/(?!\.\.?\/)[^/]+)\/([^/]+)$/.exec(path) ?? [];
    if (datastore === undefined || name?.startsWith(ownPrefix) !== true)
      throw new MinimeError({
        kind: 'not-permitted',
        message: `${path} on ${shell.name} is not a folder of this installation, so Minime does not remove it.`,
      });
    await jobs.killGroup(path);
    // On a datastore that is not there, every folder seems to be gone.
    const script = `[ -d ${pathWord(datastore)} ] || ${failWith('The datastore: Input/output error')}
      rm -rf ${pathWord(path)}`;
    await must(shell, `remove ${path}`, script, { timeoutMs: transferMs });
  },
});
