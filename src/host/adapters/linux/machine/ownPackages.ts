import { findManager, linuxPackages } from '../../../../provision/packages/linuxPackages.ts';
import type { Machine } from '../../../ports/machine.ts';
import type { Packages } from '../../../ports/packages.ts';
import type { Runner } from '../../../ports/runner.ts';
import { writeUntilReboot } from '../../../util/atomicFile.ts';
import { rm } from '../../../util/files.ts';
import { readIfExists } from '../../../util/filesIfThere.ts';

/** Opens the package manager of this host. The logs of its installations stay in `folder`. */
export const ownPackages = async (runner: Runner, machine: Machine, folder: string): Promise<Packages> =>
  linuxPackages(await findManager(runner), {
    ...{ runner, machine, folder },
    files: {
      read: (path) => readIfExists(path),
      write: (path, text) => writeUntilReboot(path, text, 0o700),
      remove: (path) => rm(path, { force: true }),
    },
  });
