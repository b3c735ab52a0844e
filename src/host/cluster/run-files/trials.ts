import { join } from 'node:path';
import { z } from 'zod';
import type { NewerError } from '../../../contract/stored/stored.ts';
import { trialSchema } from '../../../contract/vm/trial.ts';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { newerFile, writeStored } from '../../util/storedFile.ts';

/** Trials that this host has run. They survive a reboot, so that a failover right after it can use them. */
const keptSchema = z.array(
  trialSchema.extend({
    /** Fingerprint of the host at that time. If it has changed, the VM is tried again. */
    hostFingerprint: z.string(),
    /** The networks of the VM, as in `DeadUplink`. Absent in trials of releases up to 0.4.1. */
    networks: z.array(z.string()).optional(),
  }),
);
export type KeptTrial = z.infer<typeof keptSchema>[number];

const fileOf = (host: Host): string => join(host.paths.state, 'trials.json');
/** Changes whenever the trials do. It is in the folder that consoles follow. */
const markOf = (host: Host): string => join(host.paths.run, 'trials-changed');

/** Empty if the file cannot be parsed. All VMs are then tried again. */
export async function readTrials(host: Host): Promise<KeptTrial[]> {
  return (await readJsonIfExists(fileOf(host), keptSchema)) ?? [];
}

/** Replaces the last trial of this VM. */
export async function keepTrial(host: Host, trial: KeptTrial): Promise<void> {
  const others = (await readTrials(host)).filter(({ uuid }) => uuid !== trial.uuid);
  await keepTrials(host, [...others, trial]);
}

export async function keepTrials(host: Host, trials: readonly KeptTrial[]): Promise<void> {
  await mkdir(host.paths.state, { recursive: true, mode: 0o755 });
  await writeStored(fileOf(host), keptSchema, [...trials]);
  await mkdir(host.paths.run, { recursive: true, mode: 0o755 });
  await writeAtomically(markOf(host), String(host.clock.now()));
}

export const newerTrials = (host: Host): Promise<NewerError | undefined> =>
  newerFile(fileOf(host), keptSchema);
