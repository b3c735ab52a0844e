import { detailsOf, summaryOf } from '../../../contract/cluster/failover.ts';
import type { HistorySection } from '../../../contract/host-api/hostState.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import { listRecords } from '../../cluster/history/store.ts';
import { readActivity } from '../../cluster/run-files/activity.ts';
import type { Host } from '../../host.ts';

/** Number of failovers pushed with details. Hosts push this whole section with each change. */
const mostDetailed = 6;

export async function readHistorySection(host: Host): Promise<HistorySection> {
  // A failover is marked as in progress from before its record exists until after it has ended. We read the
  // marks before and after the records, so a failover that has just begun or ended never looks interrupted.
  const before = await failoversInProgress(host);
  const [records, { events }] = await Promise.all([listRecords(host.paths), readJournal(host)]);
  const mayHaveBegun = records.some(({ id, times }) => times.ended === undefined && !before.includes(id));
  const after = mayHaveBegun ? await failoversInProgress(host) : [];
  const detailed = new Set(records.filter(({ kind }) => kind === 'failover').slice(0, mostDetailed));
  return {
    failovers: records.map((record) => ({
      ...summaryOf(record),
      ...(detailed.has(record) ? { details: detailsOf(record) } : {}),
    })),
    carriedOn: [...new Set([...before, ...after])].sort(),
    events,
  };
}

async function failoversInProgress(host: Host): Promise<string[]> {
  const [esxi, away, own] = await Promise.all([
    readActivity(host, 'vmware'),
    readActivity(host, 'failover'),
    readActivity(host, 'rejoin'),
  ]);
  return [...away.running, ...own.running, ...esxi.running];
}
