import { join } from 'node:path';
import { z } from 'zod';
import {
  type FailoverRecord,
  failoverRecordSchema,
  keptFailovers,
} from '../../../contract/cluster/failover.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { NewerError, readStored } from '../../../contract/stored/stored.ts';
import type { Host } from '../../host.ts';
import { mkdir, readFile, rm, stat } from '../../util/files.ts';
import { namesIn } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';

/* The records of failovers on this host are one file each. The oldest are deleted. */

const ending = '.json';
const idSchema = z.uuid();

type Paths = Pick<Host['paths'], 'history'>;

/** How advanced a record is, compared with others of the same failover. */
export interface RecordVersion {
  owners: number;
  ended: boolean;
  stamp: number;
}

export const versionOf = ({ owners, times, stamp }: FailoverRecord): RecordVersion => ({
  owners: owners.length,
  ended: times.ended !== undefined,
  stamp: stamp ?? 0,
});

/**
 * Positive if `a` is more advanced than `b`, 0 if they are the same version. The latest owner has the best record:
 * what a previous owner sends late, or when it is back, is older.
 */
export const compareVersions = (a: RecordVersion, b: RecordVersion): number =>
  a.owners - b.owners || Number(a.ended) - Number(b.ended) || a.stamp - b.stamp;

/**
 * Saves a record unless this host has a more advanced one of the same failover, or one of a newer release. Several
 * processes of a host may receive the same record at once.
 */
export async function storeRecord(
  host: Pick<Host, 'paths' | 'exclusively'>,
  record: FailoverRecord,
): Promise<void> {
  const { history } = host.paths;
  await host.exclusively('history', async () => {
    const before = await readRecord(host.paths, record.id);
    if (before instanceof NewerError) return;
    if (before !== undefined && compareVersions(versionOf(record), versionOf(before)) < 0) return;
    await mkdir(history, { recursive: true, mode: 0o700 });
    const path = join(history, `${record.id}${ending}`);
    await writeStored(path, failoverRecordSchema, record);
    if (before === undefined) await thin(host.paths);
  });
}

/** One for each record that a newer release wrote. */
export async function newerRecords(paths: Paths): Promise<NewerError[]> {
  const records = await Promise.all((await idsIn(paths.history)).map((id) => readRecord(paths, id)));
  return records.filter((record) => record instanceof NewerError);
}

/** Newest first. Leaves out files that are not valid records, and `newerRecords`. */
export async function listRecords(paths: Paths): Promise<FailoverRecord[]> {
  const records = await Promise.all((await idsIn(paths.history)).map((id) => readRecord(paths, id)));
  return records
    .filter((record): record is FailoverRecord => record !== undefined && !(record instanceof NewerError))
    .sort((a, b) => b.times.begun - a.times.begun || (a.id < b.id ? -1 : 1));
}

/** Rejects with `not-found` if there is no valid record with this id. */
export async function getRecord(paths: Paths, id: string): Promise<FailoverRecord> {
  const record = await readRecord(paths, id);
  if (record instanceof NewerError) throw record;
  if (record !== undefined) return record;
  throw new MinimeError({
    kind: 'not-found',
    message: 'This host has no record of this failover.',
    cause: 'It was down at that time, or the record is older than the last 200.',
    remedy: 'Ask another host of the cluster.',
  });
}

/**
 * Records of failovers that have ended, by host and path. Consoles see all records after each change of one, which
 * happens every second during a failover.
 */
const caches = new WeakMap<Paths, Map<string, { stamp: string; record: FailoverRecord }>>();
const mostKnown = 5 * keptFailovers;

async function readRecord(paths: Paths, id: string): Promise<FailoverRecord | NewerError | undefined> {
  const path = join(paths.history, `${idSchema.parse(id)}${ending}`);
  const known = caches.get(paths) ?? new Map<string, never>();
  caches.set(paths, known);
  try {
    // A record is replaced as a whole, by a new file.
    const { ino, size, ctimeMs } = await stat(path);
    const stamp = `${ino}:${size}:${ctimeMs}`;
    const before = known.get(path);
    if (before?.stamp === stamp) return before.record;
    const found = readStored(JSON.parse(await readFile(path, 'utf8')), failoverRecordSchema);
    if (found.state === 'newer') return new NewerError(path, found.cause);
    const record = found.state === 'good' ? found.value : undefined;
    if (known.size >= mostKnown) known.clear();
    if (record?.times.ended !== undefined) known.set(path, { stamp, record });
    return record;
  } catch (error) {
    if (error instanceof SyntaxError || (error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

async function idsIn(history: string): Promise<string[]> {
  return (await namesIn(history))
    .filter((name) => name.endsWith(ending))
    .map((name) => name.slice(0, -ending.length))
    .filter((id) => idSchema.safeParse(id).success);
}

async function thin(paths: Paths): Promise<void> {
  const ids = await idsIn(paths.history);
  if (ids.length <= keptFailovers) return;
  const records = await listRecords(paths);
  const kept = new Set(records.slice(0, keptFailovers).map(({ id }) => id));
  for (const id of ids.filter((each) => !kept.has(each))) {
    if (!((await readRecord(paths, id)) instanceof NewerError))
      await rm(join(paths.history, `${id}${ending}`), { force: true });
  }
}
