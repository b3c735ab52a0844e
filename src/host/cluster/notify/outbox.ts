import { join } from 'node:path';
import { z } from 'zod';
import { oneAtATime } from '../../../util/queue.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { mkdir } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { perHost } from '../../util/perHost.ts';
import { writeStored } from '../../util/storedFile.ts';
import { backlogSchema } from './backlog.ts';

/**
 * The messages that wait, without any secret of the settings. The file in `/run` counts, so alarms about a full or
 * read-only system disk are sent like any other. Its copy on that disk is for the next boot.
 */
export const outboxFile = 'outbox.json';

const outboxSchema = z.object({ email: backlogSchema, webhook: backlogSchema, ping: backlogSchema });
export type Outbox = z.infer<typeof outboxSchema>;

/** `isUnsaved`: the copy is out of date. */
const liveSchema = outboxSchema.extend({ isUnsaved: z.boolean().optional() });

export async function readOutbox({ paths }: Host): Promise<z.infer<typeof liveSchema>> {
  return (
    (await readJsonIfExists(join(paths.run, outboxFile), liveSchema)) ??
    (await readJsonIfExists(join(paths.state, outboxFile), outboxSchema).catch(() => undefined)) ?? {
      email: { letters: [] },
      webhook: { letters: [] },
      ping: { letters: [] },
    }
  );
}

const queueOf = perHost(oneAtATime);

export function changeOutbox(host: Host, change: (before: Outbox) => Partial<Outbox>): Promise<Outbox> {
  const write = async (): Promise<Outbox> => {
    const { isUnsaved: _, ...before } = await readOutbox(host);
    const after = { ...before, ...change(before) };
    const isUnsaved = !(await save(host, after));
    await writeUntilReboot(join(host.paths.run, outboxFile), JSON.stringify({ ...after, isUnsaved }));
    return after;
  };
  return queueOf(host)(() => host.exclusively('outbox', write, 10));
}

async function save({ paths, log }: Host, outbox: Outbox): Promise<boolean> {
  try {
    await mkdir(paths.state, { recursive: true, mode: 0o700 });
    await writeStored(join(paths.state, outboxFile), outboxSchema, outbox);
    return true;
  } catch (error) {
    log.warn({ error }, 'cannot save the notifications that wait; they are lost if this host reboots');
    return false;
  }
}
