import { eventStatus } from './eventWords.ts';
import { countsText, statusOf, titleOf } from './failoverWords.ts';
import type { HistoryRow } from './historyList.ts';
import { texts } from './texts.ts';

/** The history as rows of a table, headings first. */
export const historyLines = (rows: readonly HistoryRow[]): string[][] => [
  texts.csv,
  ...rows.map((row) => {
    const at = new Date(row.at).toISOString();
    if (row.kind === 'failover') {
      const { failover } = row;
      return [at, titleOf(failover), statusOf(failover).word, failover.owner, countsText(failover.counts)];
    }
    const { text, by, notedBy, details = [] } = row.event;
    return [at, text, eventStatus(row.event).word, by ?? notedBy, details.join(' ')];
  }),
];
