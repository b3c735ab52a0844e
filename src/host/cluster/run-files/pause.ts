import { join } from 'node:path';
import { type Pause, pauseSchema } from '../../../contract/cluster/pause.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';
import { validJson } from '../../util/validJson.ts';

/*
 * The pause of high availability in which this host takes part. Each host has its own file, because the CIB
 * is gone during a pause. A pause for a shutdown lies in /run, so that the next boot ends it.
 */

type Paths = Pick<Host, 'paths'>;

const lastingPath = ({ paths }: Paths): string => join(paths.state, 'pause.json');
const untilBootPath = ({ paths }: Paths): string => join(paths.run, 'pause.json');

/** Stands in for a file that cannot be understood. It is shown as overdue, and an admin can end it. */
const damagedPause: Pause = { reason: 'admin', phase: 'paused', since: 0, until: 0, without: [] };

export const isLasting = ({ reason }: Pick<Pause, 'reason'>): boolean => reason !== 'shutdown';

export async function readPause(host: Paths): Promise<Pause | undefined> {
  const text = (await readIfExists(untilBootPath(host))) ?? (await readIfExists(lastingPath(host)));
  return text === undefined ? undefined : (validJson(text, pauseSchema) ?? damagedPause);
}

/** False if the system disk cannot be read, since that must not keep a failover from running. */
export const isPaused = (host: Paths): Promise<boolean> =>
  readPause(host).then(
    (pause) => pause !== undefined,
    () => false,
  );

export async function writePause(host: Paths, pause: Pause): Promise<void> {
  if (isLasting(pause)) await writeStored(lastingPath(host), pauseSchema, pause);
  else await writeUntilReboot(untilBootPath(host), JSON.stringify(pause));
  await remove(isLasting(pause) ? untilBootPath(host) : lastingPath(host));
}

export async function removePause(host: Paths): Promise<void> {
  for (const path of [lastingPath(host), untilBootPath(host)]) await remove(path);
}

/** A read-only system disk refuses even the removal of a file that it does not have. */
async function remove(path: string): Promise<void> {
  if ((await readIfExists(path)) !== undefined) await rm(path, { force: true });
}
