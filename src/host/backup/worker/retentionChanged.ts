import { z } from 'zod';
import type { Host } from '../../host.ts';
import { parseJson } from '../../util/json.ts';
import { Revisions } from '../../util/revisions.ts';

/** The agent of each host learns of new settings within this time. Shorter work need not ask the cluster again. */
const learnMs = 60_000;
const keptSchema = z.object({ editedAt: z.number() });

/**
 * True if an admin may have changed the backup settings since long work began, which got its retention at that time.
 * `since`: Unix milliseconds.
 */
export async function mayHaveChanged({ clock, engine }: Host, since: number): Promise<boolean> {
  if (clock.now() - since < learnMs) return false;
  const { text = '' } = await new Revisions('backups').read(engine);
  const kept = keptSchema.safeParse(parseJson(text)).data;
  return kept !== undefined && kept.editedAt > since - learnMs;
}
