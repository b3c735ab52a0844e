import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { GiB } from '../../../util/units.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { noBallot } from '../register/entry.ts';
import {
  isLaterContent,
  type MirrorList,
  mostAtOnce,
  nameOfContent,
  openMirrorList,
  signMirrorList,
  storeInMirror,
} from './mirrorFiles.ts';

/*
 * This file reads the mirrors that other hosts have of the copied quorum disks, and brings this host's
 * mirrors up to date from them. A mirror consists of a list of the disk's files, and of each file under the
 * hash of its content. Each mount of a disk has a ballot, which ranks what it writes above the writes of
 * earlier mounts.
 */

/**
 * The time limit of a call to a mirror. A member that has just died must not hold up a failover's journal,
 * which waits 10 s.
 */
export const answering = { timeoutMs: 8000 };

/** A host fetches at most this many bytes of one quorum disk, which lies in its holder's memory. */
const mostBytes = GiB;
/** A fetch begins again if the disk changes meanwhile, but only this often. */
const mostTries = 5;

/**
 * Returns the list of the mirror that `other` has of a quorum disk. From then on, that host refuses ballots
 * lower than `promised`.
 */
export async function mirrorListOn(
  host: Host,
  other: string,
  home: string,
  promised = noBallot,
): Promise<MirrorList | undefined> {
  // A call to store that brings no content stores only the ballot, and answers with the mirror's list.
  const { signed } = await host.peers.call(
    other,
    'diskCopy.store',
    { home, signed: await signMirrorList(host, { format: 1, home, promised }), files: [] },
    answering,
  );
  return await openMirrorList(host, home, signed);
}

/** Fetches a file of a quorum disk from the first of these hosts that has it undamaged. */
export async function fileFrom(
  host: Host,
  others: readonly string[],
  home: string,
  name: string,
): Promise<Buffer | undefined> {
  for (const other of others) {
    const { file = '' } = await host.peers.call(other, 'diskCopy.file', { home, name }, answering);
    const bytes = Buffer.from(file, 'base64');
    if (nameOfContent(bytes) === name) return bytes;
  }
  return undefined;
}

/**
 * Brings this host's mirrors up to date. A host that joins may soon be the only voter that is left, after a
 * failure or a removal, so it does not wait for the holders to send. Tries every disk except that of
 * `leaving` and those that are mounted here, and then rejects with the causes of all failures.
 */
export async function fetchMirrors(host: Host, leaving?: string): Promise<void> {
  const self = await nodeNameOf(host);
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  // One of two hosts may get quorum alone, so it must also fetch while its engine is stopped. It does not ask
  // the engine who is online, since there is only one other host to fetch from.
  const state = hosts.length === 2 ? undefined : await host.engine.state();
  const voters = state?.members.filter(({ online }) => online).map(({ name }) => name) ?? hosts;
  const mountedHere = (await host.quorumDisks.mounted()).map(({ home }) => home);
  const errors: ErrorInfo[] = [];
  for (const home of hosts.filter((name) => name !== leaving && !mountedHere.includes(name))) {
    const holder = state?.quorumDisks.find((disk) => disk.home === home)?.mountedOn ?? undefined;
    // The holder's mirror is the latest. If the disk is mounted nowhere, any voter may have the latest.
    const sources = holder === undefined ? voters : [holder];
    for (const source of sources.filter((name) => name !== self))
      await fetchMirror(host, source, home).catch((error: unknown) => errors.push(toErrorInfo(error)));
  }
  throwAsOne(errors);
}

/**
 * Throws the first of these errors, if there is any. Its cause then lists the other messages and all causes.
 */
function throwAsOne(errors: readonly ErrorInfo[]): void {
  const [first] = errors;
  if (first === undefined) return;
  const texts = new Set(errors.flatMap(({ message, cause }) => (cause ? [message, cause] : message)));
  texts.delete(first.message);
  throw new MinimeError({ ...first, cause: [...texts].join(' ') });
}

/** Brings this host's mirror of one quorum disk up to that of `source`. */
export async function fetchMirror(host: Host, source: string, home: string): Promise<void> {
  for (let tries = 1; ; tries++) {
    const isUpToDate = await tryFetch(host, source, home);
    if (isUpToDate) return;
    if (tries === mostTries)
      throw new MinimeError({
        kind: 'busy',
        message: `${source} does not give a whole copy of the quorum disk of ${home}.`,
        cause: 'The disk keeps changing, or that copy is damaged.',
      });
    await host.clock.sleep(200);
  }
}

/**
 * Fetches the mirror of `source` if it is later than this host's. False if the disk was written or taken over
 * meanwhile, or a file is damaged there.
 */
async function tryFetch(host: Host, source: string, home: string): Promise<boolean> {
  const self = await nodeNameOf(host);
  const [theirs, own] = await Promise.all([mirrorListOn(host, source, home), mirrorListOn(host, self, home)]);
  if (theirs === undefined || !isLaterContent(theirs.content, own?.content)) return true;
  const signed = await signMirrorList(host, theirs);
  // This first call brings no files. Its answer names those that our mirror lacks.
  let stored = await storeInMirror(host, { home, signed, files: [] });
  for await (const files of batchesFrom(host, source, home, stored.lacking))
    stored = await storeInMirror(host, { home, signed, files });
  return !stored.isOutvoted && stored.lacking.length === 0;
}

/**
 * Fetches files from the mirror of `source`, and yields them in base64, in batches of about `mostAtOnce`
 * bytes. It ends early, with the files so far, if `source` does not give a file.
 */
async function* batchesFrom(
  host: Host,
  source: string,
  home: string,
  names: readonly string[],
): AsyncGenerator<string[]> {
  let batch: string[] = [];
  let batchBytes = 0;
  let totalBytes = 0;
  for (const name of names) {
    const bytes = await fileFrom(host, [source], home, name);
    if (bytes === undefined) {
      yield batch;
      return;
    }
    totalBytes += bytes.length;
    if (totalBytes > mostBytes)
      throw new MinimeError({
        kind: 'storage',
        message: `The quorum disk of ${home} has more than ${mostBytes / GiB} GiB on ${source}.`,
        remedy: 'Delete what does not belong on it.',
      });
    batch.push(bytes.toString('base64'));
    batchBytes += bytes.length;
    if (batchBytes >= mostAtOnce || name === names.at(-1)) {
      yield batch;
      batch = [];
      batchBytes = 0;
    }
  }
}
