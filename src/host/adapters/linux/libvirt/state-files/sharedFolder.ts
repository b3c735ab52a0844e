import { realpath } from 'node:fs/promises';
import { sharedFileSystems } from '../../../../../contract/host-api/sharedFileSystems.ts';
import type { Mount } from '../../../../ports/machine.ts';
import { mountOf, parseMountinfo } from '../../../../util/proc.ts';
import { readHostConfig } from '../../hostConfig.ts';
import { readAll } from '../../readProc.ts';

/**
 * True if this folder with state of VMs is on storage that all hosts mount. What is in it is then no copy of this
 * host, but the only one that the VM has.
 */
export async function isSharedFolder(folder: string): Promise<boolean> {
  const path = await realpath(folder).catch(() => folder);
  const config = await readHostConfig().catch(() => undefined);
  const isProvedShared =
    config?.sharedFolders?.some((shared) => `${path}/`.startsWith(`${shared}/`)) === true;
  return isProvedShared || isOnSharedStorage(path, parseMountinfo(await readAll('/proc/self/mountinfo')));
}

/** Pure. */
export const isOnSharedStorage = (path: string, mounts: readonly Mount[]): boolean =>
  sharedFileSystems.has(mountOf(path, mounts)?.fsType ?? '');
