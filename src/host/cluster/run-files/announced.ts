import { join } from 'node:path';
import { z } from 'zod';
import type { Announced, VmInDoubt } from '../../../contract/host-api/survey.ts';
import { oneAtATime } from '../../../util/queue.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readIfExists } from '../../util/filesIfThere.ts';
import { parseJson } from '../../util/json.ts';
import type { ActivityKind } from './activity.ts';

/** What a rejoin or a failover lets other owners know. */
export interface Announcement {
  /** Uuids of the VMs that it is about to start. */
  vms: readonly string[];
  /** VMs that may be running on hosts that do not answer. */
  inDoubt: readonly VmInDoubt[];
  /** True if another owner continues. The doubts remain until that one has announced its own, or for some minutes. */
  isOver?: true;
}

/**
 * How long doubts outlive the owner that had them. An agent that restarts has read the journals by then. A doubt that
 * nobody takes over must not keep a VM down for ever.
 */
const keptMs = 3 * 60_000;

const kinds: readonly ActivityKind[] = ['rejoin', 'failover'];
const doubtSchema = z.object({
  uuid: z.string(),
  host: z.string(),
  /** Id of the rejoin or failover that has the doubt. An agent of an older release did not note it. */
  owner: z.string().default(''),
  /** When that was over, in Unix milliseconds. */
  leftAt: z.number().optional(),
});
type Doubt = z.infer<typeof doubtSchema>;
/** `vms`: undefined if neither a rejoin nor a failover has announced any since the agent began. */
const noteSchema = z.object({ vms: z.array(z.string()).optional(), inDoubt: z.array(doubtSchema) });
type Note = z.infer<typeof noteSchema>;

const pathOf = (host: Host, kind: ActivityKind): string => join(host.paths.run, `announced-${kind}.json`);

async function readNote(host: Host, kind: ActivityKind): Promise<Note | undefined> {
  const text = await readIfExists(pathOf(host, kind));
  const note = text === undefined ? undefined : noteSchema.safeParse(parseJson(text)).data;
  if (note === undefined) return undefined;
  const now = host.clock.now();
  // The clock may have been set back.
  const holds = ({ leftAt = now }: Doubt): boolean => Math.abs(now - leftAt) < keptMs;
  return { ...note, inDoubt: note.inDoubt.filter(holds) };
}

/**
 * The VMs that the rejoin and the failover of this host are about to start, and those that may be running on other
 * hosts.
 */
export async function readAnnounced(host: Host): Promise<{ announced: Announced; inDoubt: VmInDoubt[] }> {
  const announced: Announced = {};
  const inDoubt: VmInDoubt[] = [];
  for (const kind of kinds) {
    const note = await readNote(host, kind);
    if (note === undefined) continue;
    if (note.vms !== undefined) announced[kind] = note.vms;
    inDoubt.push(...note.inDoubt.map(({ uuid, host: on }) => ({ uuid, host: on })));
  }
  return { announced, inDoubt };
}

/** The doubts of owners that are over. One that died did not note when. */
async function doubtsLeft(host: Host, kind: ActivityKind): Promise<Doubt[]> {
  const { inDoubt = [] } = (await readNote(host, kind)) ?? {};
  return inDoubt.map((doubt) => ({ ...doubt, leftAt: doubt.leftAt ?? host.clock.now() }));
}

/**
 * Call this when neither a rejoin nor a failover runs on this host: an earlier agent may have announced VMs. Its doubts
 * remain for a while, because a VM may be running on a silent host although no owner says so yet.
 */
export async function forgetAnnounced(host: Host): Promise<void> {
  for (const kind of kinds) {
    const path = pathOf(host, kind);
    const inDoubt = await doubtsLeft(host, kind);
    try {
      if (inDoubt.length > 0) {
        await writeUntilReboot(path, JSON.stringify({ inDoubt } satisfies Note));
        continue;
      }
    } catch (error) {
      host.log.warn({ error, inDoubt }, 'cannot keep the unconfirmed starts of an earlier agent');
    }
    // Other owners would wait for ever for VMs that nobody is about to start.
    await rm(path, { force: true });
  }
}

/**
 * Returns a function that replaces what one round of this rejoin or failover has announced, by its id. It resolves when
 * every survey shows the change, and rejects if that cannot be achieved: then nothing may be started.
 */
export function announcer(
  host: Host,
  kind: ActivityKind,
): (id: string, announced: Announcement) => Promise<void> {
  const rounds = new Map<string, { vms: readonly string[]; inDoubt: readonly Doubt[] }>();
  let left: readonly Doubt[] | undefined;
  let written: string | undefined;
  const inTurn = oneAtATime();
  const write = async (all: typeof rounds): Promise<void> => {
    left ??= await doubtsLeft(host, kind);
    const note: Note = {
      vms: [...all.values()].flatMap(({ vms }) => vms).sort(),
      inDoubt: [
        ...left.filter(({ owner }) => !all.has(owner)),
        ...[...all.values()].flatMap(({ inDoubt }) => inDoubt),
      ],
    };
    const text = JSON.stringify(note);
    if (text === written) return;
    await writeUntilReboot(pathOf(host, kind), text);
    written = text;
  };
  return (id, { vms, inDoubt, isOver }) => {
    const end = isOver === true ? { leftAt: host.clock.now() } : {};
    rounds.set(id, { vms, inDoubt: inDoubt.map((doubt) => ({ ...doubt, owner: id, ...end })) });
    const all = new Map(rounds);
    return inTurn(() => write(all));
  };
}
