import { join } from 'node:path';
import { z } from 'zod';
import { type Finding, findingSchema } from '../../../contract/finding.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';

/**
 * The current failover or rejoin of a process of this host, or the VMs that run twice, in a file for the processes that display it. Lost
 * at a reboot.
 */
export type ActivityKind = 'failover' | 'rejoin';
type Shown = ActivityKind | 'runs-twice' | 'copies' | 'replicas' | 'vmware' | 'bitmaps';

const activitySchema = z.object({ running: z.array(z.string()), problems: z.array(findingSchema) });
export type Activity = z.infer<typeof activitySchema>;

const pathOf = (host: Host, kind: Shown): string => join(host.paths.run, `activity-${kind}.json`);

export async function readActivity(host: Host, kind: Shown): Promise<Activity> {
  return (await readJsonIfExists(pathOf(host, kind), activitySchema)) ?? { running: [], problems: [] };
}

/** Writes only changes. Never rejects: a failover must not wait for its display. */
export function activityWriter(
  host: Host,
  kind: Shown,
): (running: readonly string[], problems: readonly Finding[]) => Promise<void> {
  let last = '';
  return async (running, problems) => {
    const text = JSON.stringify({ running, problems });
    if (text === last) return;
    last = text;
    const path = pathOf(host, kind);
    try {
      if (running.length === 0 && problems.length === 0) {
        await rm(path, { force: true });
        return;
      }
      await writeUntilReboot(path, `${text}\n`);
    } catch (error) {
      host.log.warn({ error }, 'cannot save the current activity');
    }
  };
}
