import { join } from 'node:path';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, rm } from '../../util/files.ts';
import { readIfExists } from '../../util/filesIfThere.ts';

/*
 * One of two hosts may go on without having asked the other, on an admin's word. A failover to the other host
 * may then have superseded the generations that it knows. This file lists their IDs until the hosts meet.
 */

const pathOf = (host: Host): string => join(host.paths.run, 'doubted-generations');

export async function doubtGenerations(host: Host, ids: readonly string[]): Promise<void> {
  if (ids.length === 0) return;
  await mkdir(host.paths.run, { recursive: true, mode: 0o755 });
  await writeAtomically(pathOf(host), `${ids.join('\n')}\n`);
}

export const isDoubted = async (host: Host, id: string): Promise<boolean> =>
  (await readIfExists(pathOf(host)))?.split('\n').includes(id) === true;

export const endDoubts = (host: Host): Promise<void> => rm(pathOf(host), { force: true });
