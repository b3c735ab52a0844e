import { randomBytes } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { giveTo, isDenied } from '../../../adapters/linux/libvirt/qemuUser.ts';
import type { Owner } from '../../../adapters/linux/libvirt/state-files/stateFiles.ts';
import type { Runner } from '../../../ports/runner.ts';
import { withExplainedErrors } from '../../targets/repository/trouble.ts';

/** Rejects with `not-permitted` unless QEMU can use files that are created in this folder. Tries it with one. */
export async function mustReach(runner: Runner, user: Owner, folder: string): Promise<void> {
  const path = join(folder, `.minime-access-${randomBytes(4).toString('hex')}`);
  await withExplainedErrors(folder, async () => {
    await (await open(path, 'wx', 0o600)).close();
    try {
      await giveTo(user, path);
      if (await isDenied(runner, user, path)) throw outOfReach(user, folder);
    } finally {
      await rm(path, { force: true });
    }
  });
}

const outOfReach = ({ uid }: Owner, folder: string): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: `QEMU cannot use files in ${folder}.`,
    cause: `It runs as the user with ID ${uid}. That user cannot enter this folder or one above it, or the storage does not let root give files to that user.`,
    remedy:
      'Nothing was changed. Let that user enter the folders (chmod o+x), export NFS shares with "no_root_squash", or choose another folder.',
  });
