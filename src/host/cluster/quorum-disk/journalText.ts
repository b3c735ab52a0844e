import type { JournalContent, JournalLine } from './journalEvents.ts';
import { journalLineSchema } from './journalEvents.ts';
import { seal, unseal } from './signed.ts';
import type { DiskKey } from './signedFile.ts';

type Identity = Pick<DiskKey, 'home' | 'clusterId' | 'key'>;

export const journalLineText = (line: JournalLine, { key }: Pick<DiskKey, 'key'>): string =>
  `${seal('journal', line, key)}\n`;

/**
 * Skips lines that are not JSON: a crash cut them short, before anyone acted on them. Rejects lines that have
 * an invalid signature, come from another disk or are out of order, and reports them. Never throws.
 */
export const parseJournal = (text: string, identity: Identity): JournalContent =>
  readJournal(text, identity).content;

/** The valid lines and those of a newer release, unchanged. */
export const validText = (text: string, identity: Identity): string =>
  readJournal(text, identity)
    .genuine.map((line) => `${line}\n`)
    .join('');

function readJournal(
  text: string,
  { home, clusterId, key }: Identity,
): { content: JournalContent; genuine: string[] } {
  const content: JournalContent = { lines: [], rejected: [] };
  const genuine: string[] = [];
  for (const [index, raw] of text.split('\n').entries()) {
    if (raw === '') continue;
    const reject = (cause: string): void => void content.rejected.push({ line: index + 1, cause });
    const opened = unseal('journal', raw, key);
    if (opened.state === 'unreadable') continue;
    if (opened.state !== 'good') {
      reject(opened.cause);
      continue;
    }
    const parsed = journalLineSchema.safeParse(opened.body);
    const last = content.lines.at(-1);
    if (!parsed.success) {
      reject('It was written by a newer Minime.');
      genuine.push(raw);
    } else if (parsed.data.home !== home || parsed.data.clusterId !== clusterId)
      reject(`It is a line of the journal of ${parsed.data.home}, put here.`);
    else if (last !== undefined && parsed.data.seq <= last.seq) reject('It is an old line, put here again.');
    else {
      content.lines.push(parsed.data);
      genuine.push(raw);
    }
  }
  return { content, genuine };
}
