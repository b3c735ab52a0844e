import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { isLockedBy, isLockedCommand, lockCommand } from '../../../../provision/nfs.ts';
import type { Runner } from '../../../ports/runner.ts';
import { asQemu } from '../libvirt/processes/asQemu.ts';

const options = { timeoutMs: 5000, onStorage: true };

/** See `Machine`. */
export async function withLockedFile<T>(
  runner: Pick<Runner, 'run'>,
  folder: string,
  work: (path: string) => Promise<T>,
): Promise<T | undefined> {
  const path = join(folder, `.minime-lock-${randomUUID()}`);
  if ((await runner.run(lockCommand(path), options)).stdout !== 'locked\n') return undefined;
  try {
    return await work(path);
  } finally {
    // If this fails, the process that holds the lock deletes the file.
    await runner.run(['rm', '--force', '--', path], options).catch(() => undefined);
  }
}

/** With `root_squash`, only the user that QEMU runs as can open an image. */
export async function isLocked(runner: Pick<Runner, 'run'>, path: string): Promise<boolean | undefined> {
  const argv = isLockedCommand(path);
  const asRoot = isLockedBy((await runner.run(argv, options)).stdout);
  return asRoot ?? isLockedBy((await runner.run(await asQemu(argv), options)).stdout);
}
