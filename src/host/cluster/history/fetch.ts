import { setMaxListeners } from 'node:events';
import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { keepEvents } from './journal.ts';
import { compareVersions, listRecords, type RecordVersion, storeRecord, versionOf } from './store.ts';

/** Per answer. What a slow host has, most other hosts have too. */
const timeoutMs = 3000;

/**
 * Fetches the records and events that this host missed. Asks all hosts at once for their lists, then fetches
 * all records at once. If a host does not answer, the others have most of its records.
 */
export async function fetchMissed(
  host: Host,
  others: readonly string[],
  signal?: AbortSignal,
): Promise<void> {
  // Every open call listens to this signal.
  if (signal !== undefined) setMaxListeners(0, signal);
  const options = signal === undefined ? { timeoutMs } : { timeoutMs, signal };
  await Promise.all([
    fetchRecords(host, others, options),
    ...others.map((other) => fetchEvents(host, other, options)),
  ]);
}

type CallOptions = { timeoutMs: number; signal?: AbortSignal };

async function fetchRecords(host: Host, others: readonly string[], options: CallOptions): Promise<void> {
  const here = new Map((await listRecords(host.paths)).map((record) => [record.id, versionOf(record)]));
  /** Hosts that have a newer version of a record than this host, by its id. */
  const holders = new Map<string, { other: string; version: RecordVersion }[]>();
  const ask = async (other: string): Promise<void> => {
    const { records } = await host.peers.call(other, 'failover.list', {}, options);
    for (const { id, ...version } of records) {
      const known = here.get(id);
      if (known !== undefined && compareVersions(version, known) <= 0) continue;
      holders.set(id, [...(holders.get(id) ?? []), { other, version }]);
    }
  };
  await Promise.all(others.map((other) => succeeds(host, other, () => ask(other))));
  await Promise.all(
    [...holders].map(async ([id, from]) => {
      const newestFirst = from.sort((a, b) => compareVersions(b.version, a.version));
      for (const { other } of newestFirst) {
        const get = async (): Promise<void> => {
          const { record } = await host.peers.call(other, 'failover.get', { id }, options);
          await storeRecord(host, record);
        };
        if (await succeeds(host, other, get)) return;
      }
    }),
  );
}

/** False if `work` failed, which is logged. */
async function succeeds(host: Host, other: string, work: () => Promise<void>): Promise<boolean> {
  try {
    await work();
    return true;
  } catch (error) {
    if (!(error instanceof MinimeError)) throw error;
    host.log.warn({ error, other }, 'cannot fetch the records of failovers from a host');
    return false;
  }
}

async function fetchEvents(host: Host, other: string, options: CallOptions): Promise<void> {
  try {
    const { events } = await host.peers.call(other, 'events.list', {}, options);
    await keepEvents(host, events);
  } catch (error) {
    host.log.warn({ error, other }, 'cannot fetch events from a host');
  }
}
