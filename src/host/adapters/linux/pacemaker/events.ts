import { statSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import { z } from 'zod';
import { readIfExists } from '../../../util/filesIfThere.ts';

/** Events logged by the alert agent (`resources/host/alert/minime-alert`), one per line, oldest first. */
export type ClusterEvent =
  | { kind: 'lost' | 'member'; node: string; at: number }
  | { kind: 'fenced' | 'fencing-failed'; node: string; at: number; detail: string };

/** Seconds with microseconds, kind, node, exit code and description, separated by tabs. */
const lineSchema = z.tuple([
  z.string().regex(/^\d{1,12}\.\d{1,6}$/),
  z.enum(['node', 'fencing']),
  z.string().min(1).max(255),
  z.string().regex(/^-?\d*$/),
  z.string().max(2000),
]);

/** Skips invalid lines, for example one cut short by a crash. */
export function parseEvents(text: string): ClusterEvent[] {
  return text.split('\n').flatMap((line) => {
    const parsed = lineSchema.safeParse(line.split('\t'));
    return parsed.success ? eventOf(parsed.data) : [];
  });
}

/** When the alert agent last wrote to its log. Empty if there is no log, or if it cannot be read. */
export function changedAt(path: string): string {
  try {
    return String(statSync(path).mtimeMs);
  } catch {
    return '';
  }
}

/** Empty if the alert agent has not been deployed. */
export async function readEvents(path: string): Promise<ClusterEvent[]> {
  return parseEvents((await readIfExists(path)) ?? '');
}

/**
 * Events that the alert agent has logged since `startedAt`, when Pacemaker started on this host. Returns
 * either a log without gaps or nothing: while the log cannot be written, for example because the file system
 * is read-only, lines are missing.
 */
export async function readEventsSince(path: string, startedAt: number | undefined): Promise<ClusterEvent[]> {
  if (startedAt === undefined) return [];
  try {
    await access(path, constants.W_OK);
  } catch {
    return [];
  }
  return (await readEvents(path)).filter(({ at }) => at >= startedAt);
}

function eventOf([time, kind, node, code, description]: z.infer<typeof lineSchema>): ClusterEvent[] {
  const [seconds = '', micros = ''] = time.split('.');
  const at = Number(seconds) * 1000 + Math.floor(Number(micros) / 1000);
  const detail = description.trim();
  if (kind === 'fencing') return [{ kind: code === '0' ? 'fenced' : 'fencing-failed', node, at, detail }];
  if (detail !== 'lost' && detail !== 'member') return [];
  return [{ kind: detail, node, at }];
}
