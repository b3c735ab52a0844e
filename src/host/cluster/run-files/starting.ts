import { join } from 'node:path';
import { z } from 'zod';
import { type StartOutcome, startOutcomeSchema } from '../../../contract/vm/startOutcome.ts';
import { vmUuidSchema } from '../../../contract/vm/vm.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { namesIn, readJsonIfExists } from '../../util/filesIfThere.ts';

/** How long the figures of a host may not yet include a VM that has just started. */
const freshMs = 15_000;

const noteSchema = z.object({
  uuid: vmUuidSchema,
  name: z.string(),
  memory: z.number().int().nonnegative(),
  vcpus: z.number().int().positive(),
  /** Unix milliseconds. */
  since: z.number(),
  /** If the start has not ended by this time, the process that ran it has died. */
  until: z.number(),
  /** When the start ended. Undefined while it is in progress. */
  endedAt: z.number().optional(),
  /** Result of the start, if the VM does not run. */
  gaveUp: startOutcomeSchema.optional(),
});
export type StartingVm = z.infer<typeof noteSchema>;

const folderOf = (host: Host): string => join(host.paths.run, 'starting');
const pathOf = (host: Host, uuid: string): string => join(folderOf(host), `${uuid}.json`);

/** Notes that a VM is being started, for all other processes of this host that report what runs here. */
export async function noteStarting(host: Host, vm: StartingVm): Promise<void> {
  await writeUntilReboot(pathOf(host, vm.uuid), JSON.stringify(vm));
}

export async function forgetStarting(host: Host, uuid: string): Promise<void> {
  await rm(pathOf(host, uuid), { force: true });
}

const readNote = (path: string): Promise<StartingVm | undefined> => readJsonIfExists(path, noteSchema);

/**
 * Result of a start of this VM that failed after `since`, in any process of this host. Undefined if there was
 * none.
 */
export async function gaveUpSince(
  host: Host,
  uuid: string,
  since: number,
): Promise<StartOutcome | undefined> {
  const { endedAt = 0, gaveUp } = (await readNote(pathOf(host, uuid))) ?? {};
  // An end in the future is from before the clock was set back, and would answer every request until then.
  return endedAt > since && endedAt <= host.clock.now() ? gaveUp : undefined;
}

/** How long ago the last start of this VM here has ended, if it has succeeded. */
export async function startedAgoMs(host: Host, uuid: string): Promise<number | undefined> {
  const { endedAt, gaveUp } = (await readNote(pathOf(host, uuid))) ?? {};
  const now = host.clock.now();
  // An end in the future is from before the clock was set back.
  return endedAt === undefined || gaveUp !== undefined || endedAt > now ? undefined : now - endedAt;
}

/**
 * VMs whose last start here is still in progress or was given up. The hypervisor may show them as shut down
 * on purpose, because a start that hung was destroyed. `running`: VMs that run now, whose notes are removed.
 */
export async function unfinishedStarts(host: Host, running: ReadonlySet<string>): Promise<Set<string>> {
  const found = new Set<string>();
  for (const name of await namesIn(folderOf(host))) {
    if (!name.endsWith('.json')) continue;
    const note = await readNote(join(folderOf(host), name));
    if (note === undefined) continue;
    if (note.gaveUp !== undefined && running.has(note.uuid)) await forgetStarting(host, note.uuid);
    else if (note.gaveUp !== undefined || isUnderWay(note, host.clock.now())) found.add(note.uuid);
  }
  return found;
}

/**
 * Uuids of VMs that are off because their owner or an admin shut them down. Excludes VMs that Minime itself
 * destroyed during a start.
 */
export async function shutDownVms(host: Host, records: readonly VmRecord[]): Promise<string[]> {
  const off = records.filter(({ off }) => off === 'by-will').map(({ uuid }) => uuid);
  if (off.length === 0) return [];
  const unfinished = await unfinishedStarts(host, new Set());
  return off.filter((uuid) => !unfinished.has(uuid));
}

const isUnderWay = ({ endedAt, until }: StartingVm, now: number): boolean =>
  endedAt === undefined && now <= until;

/**
 * VMs that are starting or have just started. Leaves old notes where they are: the next start of the VM, which
 * replaces them, may begin at any moment.
 */
export async function startingVms(host: Host): Promise<StartingVm[]> {
  const found: StartingVm[] = [];
  for (const name of await namesIn(folderOf(host))) {
    if (!name.endsWith('.json')) continue;
    const note = await readNote(join(folderOf(host), name));
    if (note === undefined) continue;
    if (note.gaveUp !== undefined) continue;
    const now = host.clock.now();
    // An end far in the future is from before the clock was set back.
    const justEnded = note.endedAt !== undefined && Math.abs(now - note.endedAt) <= freshMs;
    if (justEnded || isUnderWay(note, now)) found.push(note);
  }
  return found;
}

/** True while a VM is being started here. False if that is not known. */
export const isStartingVms = async (host: Host): Promise<boolean> =>
  (await startingVms(host).catch(() => [])).some(({ endedAt }) => endedAt === undefined);
