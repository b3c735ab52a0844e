import { createHash, randomUUID } from 'node:crypto';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { NewerError } from '../../../contract/stored/stored.ts';
import { ballotSchema, type CopyEntry, copyEntrySchema } from '../../../contract/vm/copies.ts';
import { vmUuidSchema } from '../../../contract/vm/vm.ts';
import { seal } from '../../cluster/quorum-disk/signed.ts';
import { clearFlag, hasFlag } from '../../cluster/run-files/flags.ts';
import { configIfGood, configOf, type Host, type StatePaths } from '../../host.ts';
import { writeAtomically, writeUntilReboot } from '../../util/atomicFile.ts';
import { mkdir, rm } from '../../util/files.ts';
import { namesIn, readIfExists } from '../../util/filesIfThere.ts';
import { openWhole } from '../signedBody.ts';
import { type CopyRecord, isHigher, merged, noBallot } from './entry.ts';

/*
 * This file keeps this host's part of the record of copies, one signed file for each VM, and answers the
 * calls with which other hosts read and write it. `register.ts` is the side that asks.
 *
 * A ballot ranks the writes of an entry, as in Paxos. The flag `copies-current` says that this host has
 * missed no change, so that it may trust its own files without asking other hosts.
 */

const fileSchema = z.object({
  format: z.literal(1),
  uuid: vmUuidSchema,
  /** Writers with a lower ballot are refused. */
  promised: ballotSchema,
  entry: copyEntrySchema.optional(),
});
export type EntryFile = z.infer<typeof fileSchema>;

/**
 * Each cluster has its own folder, so a host that joins another cluster begins with that cluster's record.
 */
const folderOf = async (host: Host): Promise<string> =>
  join(host.paths.state, 'copies', encodeURIComponent((await configOf(host)).clusterId));

export const entryPath = async (host: Host, uuid: string): Promise<string> =>
  join(await folderOf(host), `${uuid}.json`);

/**
 * This folder in `/run` holds the entries that the system disk has refused. Storing one here counts as no
 * vote, but keeps this host from planning by an older entry.
 */
const unsavedFolder = (host: Host): string => join(host.paths.run, 'copies');
const unsavedPath = (host: Host, uuid: string): string => join(unsavedFolder(host), `${uuid}.json`);

const uuidOfFile = (name: string): string | undefined =>
  vmUuidSchema.safeParse(name.replace(/\.json$/, '')).data;

const readText = async (host: Host, uuid: string): Promise<string | undefined> =>
  (await readIfExists(unsavedPath(host, uuid))) ?? (await readIfExists(await entryPath(host, uuid)));

export const signFile = async (host: Host, file: EntryFile): Promise<string> =>
  seal('copies', file, await host.clusterKey());

/**
 * Checks the signature of a file, and parses it. Rejects with `invalid-input` if it is damaged or not that of
 * `uuid`, and with `NewerError` if it needs a newer release.
 */
export async function verifyFile(host: Host, signed: string, uuid?: string): Promise<EntryFile> {
  const what = 'An entry in the record of copies';
  const found = openWhole('copies', signed, await host.clusterKey(), fileSchema);
  if (found.state === 'newer') throw new NewerError(what, found.cause, 'conflict');
  if (found.state === 'good' && (uuid === undefined || found.value.uuid === uuid)) return found.value;
  const cause = found.state === 'good' ? 'It is that of another VM.' : found.cause;
  throw new MinimeError({ kind: 'invalid-input', message: `${what} is damaged.`, cause });
}

/**
 * Reads this host's file for a VM. Undefined if there is none. Rejects if the file cannot be read, which must
 * not be mistaken for "no entry".
 */
export async function ownFile(host: Host, uuid: string): Promise<EntryFile | undefined> {
  const signed = await readText(host, uuid);
  return signed === undefined ? undefined : await verifyFile(host, signed, uuid);
}

interface OwnRecord {
  entries: CopyRecord;
  /** The error of each file that cannot be read, by the UUID of its VM. */
  unreadable: ReadonlyMap<string, ErrorInfo>;
}

/**
 * This file changes with each write to the record. Loops that need the whole record every few seconds read
 * only this file, and use the cache while it is unchanged.
 */
export const revisionPath = (host: Host): string => join(host.paths.run, 'copies', 'revision');
const cache = new WeakMap<StatePaths, { revision: string; record: OwnRecord }>();

/** Reads all entries that this host has. With `fresh`, it reads the files even if the cache looks valid. */
export async function ownRecord(host: Host, { fresh = false } = {}): Promise<OwnRecord> {
  const record = { entries: new Map<string, CopyEntry>(), unreadable: new Map<string, ErrorInfo>() };
  if ((await configIfGood(host)) === undefined) return record;
  const folder = await folderOf(host);
  const revision = `${folder} ${await readIfExists(revisionPath(host))}`;
  const known = cache.get(host.paths);
  if (!fresh && known?.revision === revision) return known.record;
  for (const name of [...(await namesIn(folder)), ...(await namesIn(unsavedFolder(host)))].sort()) {
    const uuid = uuidOfFile(name);
    if (uuid === undefined) continue;
    try {
      const entry = (await ownFile(host, uuid))?.entry;
      if (entry !== undefined) record.entries.set(uuid, entry);
    } catch (error) {
      record.unreadable.set(uuid, toErrorInfo(error));
    }
  }
  cache.set(host.paths, { revision, record });
  return record;
}

/**
 * Returns the record as far as this host knows it, without asking another host. That is enough to plan and to
 * show. Entries that cannot be read are left out. Never rejects, since failovers must continue with a broken
 * system disk, and each start reads its entry again.
 */
export const knownCopies = (host: Host): Promise<CopyRecord> =>
  ownRecord(host).then(
    ({ entries }) => entries,
    () => new Map(),
  );

/**
 * Changes this host's file for a VM. A damaged file counts as empty, and is replaced. If the change fails,
 * this host no longer trusts its own files: it clears `copies-current`, and rejects. To write nothing,
 * `change` returns the object that it was given.
 */
async function changeFile(
  host: Host,
  uuid: string,
  change: (file: EntryFile) => EntryFile,
): Promise<EntryFile> {
  const write = async (): Promise<EntryFile> => {
    const path = await entryPath(host, uuid);
    const key = await host.clusterKey();
    const text = await readText(host, uuid);
    const found = text === undefined ? undefined : openWhole('copies', text, key, fileSchema);
    if (found?.state === 'newer') throw new NewerError(path, found.cause);
    const before: EntryFile =
      found?.state === 'good' && found.value.uuid === uuid
        ? found.value
        : { format: 1, uuid, promised: noBallot };
    const after = change(before);
    if (after === before) return before;
    const signed = seal('copies', after, key);
    try {
      await mkdir(dirname(path), { recursive: true, mode: 0o755 });
      await writeAtomically(path, `${signed}\n`);
      await rm(unsavedPath(host, uuid), { force: true });
    } catch (error) {
      await writeUntilReboot(unsavedPath(host, uuid), signed);
      throw error;
    } finally {
      await writeUntilReboot(revisionPath(host), randomUUID());
    }
    return after;
  };
  try {
    return await host.exclusively('copies', write, 10);
  } catch (error) {
    await clearFlag(host, 'copies-current');
    throw error;
  }
}

/** Tries again to write the entries that the system disk has refused. */
export async function saveUnsaved(host: Host): Promise<void> {
  for (const name of await namesIn(unsavedFolder(host))) {
    const uuid = uuidOfFile(name);
    // `changeFile` writes only if it gets a new object back.
    if (uuid !== undefined) await changeFile(host, uuid, (file) => ({ ...file }));
  }
}

/** Rejects with `storage` while this host has an entry that it would lose at its next boot. */
export async function mustHaveSavedAll(host: Host): Promise<void> {
  try {
    await saveUnsaved(host);
  } catch (error) {
    throw new MinimeError({
      kind: 'storage',
      message: `${(await configOf(host)).nodeName} cannot save the record of copies on its system disk.`,
      cause: toErrorInfo(error).message,
      remedy: 'Make room on that disk, or repair it. Then try again.',
    });
  }
}

/** Merges an entry from another host into this host's file. */
export async function learn(host: Host, theirs: CopyEntry): Promise<void> {
  // This read only saves a needless write. If it fails, `changeFile` reads the file again.
  const own = (await ownFile(host, theirs.uuid).catch(() => undefined))?.entry;
  // `merged` prefers its first argument if the ballots are equal, and returns that very object if the second
  // adds nothing. So our own entry goes first.
  const isNothingNew = merged(own, theirs) === own;
  if (isNothingNew) return;
  await changeFile(host, theirs.uuid, (file) => ({
    ...file,
    promised: isHigher(theirs.ballot, file.promised) ? theirs.ballot : file.promised,
    entry: merged(file.entry, theirs),
  }));
}

/**
 * Casts this host's vote in a round of `changeEntry`: it stores the ballot and any entry, unless it has
 * promised a higher ballot.
 */
export async function answerWrite(host: Host, signed: string): Promise<DispatchCallResult<'copies.write'>> {
  const sent = await verifyFile(host, signed);
  const { uuid, promised, entry } = sent;
  try {
    const file = await changeFile(host, uuid, (own) => {
      if (isHigher(own.promised, promised)) return own;
      // `sent` is spread, so that fields which only a later release knows are stored too. Unlike in `learn`,
      // the entry that was sent goes first, so it is preferred if the ballots are equal.
      return { ...own, ...sent, entry: merged(entry, own.entry) };
    });
    return {
      outcome: isHigher(file.promised, promised) ? 'outvoted' : 'stored',
      signed: await signFile(host, file),
    };
  } catch (error) {
    host.log.error({ error, uuid }, 'cannot write the record of copies');
    // The writer goes on after the answer `failed`, relying on this host to distrust its own files from now
    // on. If `changeFile` could not even clear the flag, this host must count as silent instead.
    if (await hasFlag(host, 'copies-current')) throw error;
    return { outcome: 'failed' };
  }
}

/** Returns this host's file of a VM to a host that reads the entry. */
export async function answerRead(host: Host, uuid: string): Promise<DispatchCallResult<'copies.read'>> {
  const file = await ownFile(host, uuid);
  return { signed: file && (await signFile(host, file)) };
}

/** Returns a hash by which two hosts see that they have the same record, without sending it. */
export const digestOf = (record: CopyRecord): string =>
  createHash('sha256')
    .update(
      JSON.stringify(
        [...record.values()].map(({ ballot, current, rivals }) => [ballot, current?.id, rivals]),
      ),
    )
    .digest('hex');

/** Returns all entries to a host that catches up, or none if its `digest` shows that it has the same. */
export async function answerList(host: Host, digest: string): Promise<DispatchCallResult<'copies.list'>> {
  const hasCaughtUp = await hasFlag(host, 'copies-current');
  const { entries, unreadable } = await ownRecord(host);
  const isCurrent = hasCaughtUp && unreadable.size === 0;
  if (digestOf(entries) === digest) return { signed: [], isCurrent };
  const sign = (entry: CopyEntry): Promise<string> =>
    signFile(host, { format: 1, uuid: entry.uuid, promised: entry.ballot, entry });
  return { signed: await Promise.all([...entries.values()].map(sign)), isCurrent };
}

/** Returns the epochs of this host's entries by UUID, for a host that can ask only through the engine. */
export async function epochsOf(host: Host, uuids: readonly string[]): Promise<Record<string, number>> {
  const entries = [...(await knownCopies(host)).values()].filter(({ uuid }) => uuids.includes(uuid));
  return Object.fromEntries(entries.map(({ uuid, ballot }) => [uuid, ballot.epoch]));
}
