import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { type ErrorKind, MinimeError } from '../../../../contract/errors.ts';
import type { VmwareHost } from '../../../ports/vmware.ts';
import type { Remote } from './remote.ts';

export const transferMs = 300_000;

/** For `catch`: an error of one of these kinds becomes undefined. */
export const unless =
  (...kinds: ErrorKind[]) =>
  (error: unknown): undefined => {
    if (error instanceof MinimeError && kinds.includes(error.kind)) return undefined;
    throw error;
  };

export type Files = Pick<VmwareHost, 'readFile' | 'writeFile' | 'list' | 'makeFolder' | 'renameFolder'> & {
  /** Of zeros. Rejects with `conflict` if it exists. */
  create(path: string, size: number): Promise<void>;
  /** Both do nothing if it is gone. */
  remove(path: string): Promise<void>;
  removeFolder(path: string): Promise<void>;
};

/** A path that is not absolute begins in the home of the account. */
export function filesOf(remote: Remote, ownPrefix: string): Files {
  const change = async (name: string, what: string, given: unknown[], data?: Buffer): Promise<void> =>
    void (await remote.bytes(name, given, { what, timeoutMs: transferMs, ...(data && { data }) }));
  return {
    readFile: (path, most) => remote.bytes('read', [path, most], { what: `read ${path}`, most }),
    writeFile: (path, bytes) =>
      change('write', `write ${path}`, [path, `.${ownPrefix}${randomBytes(6).toString('hex')}`], bytes),
    list: (folder) => remote.value(z.array(z.string()), 'list', [folder], { what: `list ${folder}` }),
    makeFolder: (path) => change('mkdir', `create ${path}`, [path]),
    renameFolder: (from, to) => change('rename', `rename ${from}`, [from, to]),
    create: (path, size) => change('create', `create ${path}`, [path, size]),
    remove: (path) => change('unlink', `remove ${path}`, [path]),
    removeFolder: (path) => change('rmtree', `remove ${path}`, [path]),
  };
}
