import { join } from 'node:path';
import { z } from 'zod';
import { turnOf, type UpdateRun, updateRunSchema } from '../../../contract/cluster/update.ts';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, rm } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';

/** The last run. It is null if there was none. */
export const updateRecord = new SharedDocument<UpdateRun | null>(
  'update',
  updateRunSchema,
  null,
  'The record of the update of all hosts',
);

/** A host has this file during its turn in an update of all hosts. It then asks the others for the run while its own engine is down. */
const memorySchema = z.object({
  run: z.string(),
  /** The fingerprints of the definitions that passed their trial here before the installation. */
  passed: z.array(z.string()),
  /** The UUIDs of the VMs that it has shut down. Their autostart must wait until the update has proved itself. */
  heldOff: z.array(z.string()).optional(),
});
type Memory = z.infer<typeof memorySchema>;

const pathOf = (host: Host): string => join(host.paths.state, 'update-turn.json');

export const recall = (host: Host): Promise<Memory | undefined> =>
  readJsonIfExists(pathOf(host), memorySchema);

export async function remember(host: Host, memory: Memory): Promise<void> {
  await mkdir(host.paths.state, { recursive: true, mode: 0o755 });
  await writeAtomically(pathOf(host), JSON.stringify(memory));
}

export async function holdOff(host: Host, change: (uuids: string[]) => string[]): Promise<void> {
  const memory = await recall(host);
  if (memory !== undefined) await remember(host, { ...memory, heldOff: change(memory.heldOff ?? []) });
}

export const forget = (host: Host): Promise<void> => rm(pathOf(host), { force: true });

/** True while an update that is running keeps this host out of service. False if that cannot be told. */
export async function isOutForUpdate(host: Host, self: string): Promise<boolean> {
  try {
    // A host without the file of its turn is not out, so it need not ask the engine for the record of the run.
    const run = (await recall(host)) === undefined ? null : await updateRecord.read(host.engine);
    const turn = run?.state === 'running' ? turnOf(run) : undefined;
    return turn?.host === self && turn.isOut === true;
  } catch {
    return false;
  }
}
