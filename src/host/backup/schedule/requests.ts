import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { type BackupRequest, backupRequestSchema } from '../../../contract/backups/backupRequest.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { nodeNameOf } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, rm } from '../../util/files.ts';
import { namesIn, readJsonIfExists } from '../../util/filesIfThere.ts';

/** Requests of admins about backups, one file each, until the agent makes tasks of them. */
const folderOf = (host: Host): string => join(host.paths.run, 'backup-requests');

const askedSchema = z.object({ id: z.uuid(), request: backupRequestSchema, by: z.string() });
export type AskedFor = z.infer<typeof askedSchema>;

/** Resolves with the ID of the future task. */
export async function askForBackup(host: Host, request: BackupRequest, by: string): Promise<string> {
  const id = randomUUID();
  const path = join(folderOf(host), id);
  await mkdir(folderOf(host), { recursive: true, mode: 0o700 });
  await writeAtomically(path, JSON.stringify({ id, request, by }));
  return id;
}

/** Requests stay until `dropRequest`, so none is lost if the agent ends. Drops those that cannot be parsed. */
export async function readRequests(host: Host): Promise<AskedFor[]> {
  const asked: AskedFor[] = [];
  for (const name of await namesIn(folderOf(host))) {
    // A request that is still being written.
    if (name.startsWith('.')) continue;
    const found = await readJsonIfExists(join(folderOf(host), name), askedSchema);
    if (found?.id === name) asked.push(found);
    else await dropRequest(host, name);
  }
  return asked;
}

export const dropRequest = (host: Host, id: string): Promise<void> =>
  rm(join(folderOf(host), id), { force: true });

/** An agent that is just starting takes requests by then. */
const takenMs = 15_000;

/**
 * Has the agent make a task of a restore, or withdraws it and rejects. A request that waits is shown nowhere: it would be lost at
 * a reboot, or replace the VM at a time that nobody expects.
 */
export async function mustBeTaken(host: Host, id: string, name: string): Promise<void> {
  const end = host.clock.elapsed() + takenMs;
  let cause = 'This host is shutting down, or its agent or its cluster engine does not run.';
  do {
    await host.agent.lookAtBackups().catch((error: unknown) => (cause = toErrorInfo(error).message));
    if (!(await namesIn(folderOf(host))).includes(id)) return;
    await host.clock.sleep(500);
  } while (host.clock.elapsed() < end);
  await dropRequest(host, id);
  throw new MinimeError({
    kind: 'busy',
    message: `${await nodeNameOf(host)} cannot restore or import ${name} now.`,
    cause,
    remedy: 'Try again when it is in service, or choose another host.',
  });
}
