import { MinimeError } from '../../contract/errors.ts';
import { noBallot } from '../copies/entry.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import {
  type DiskCopy,
  isLaterContent,
  nameOfContent,
  openDiskCopy,
  signDiskCopy,
  storeDiskCopy,
} from './diskCopyStore.ts';

/** A member that has just died must not hold up a failover's journal, which waits 10 s. */
export const answering = { timeoutMs: 8000 };

/** What `other` has of a quorum disk. It refuses lower ballots than `promised` from then on. */
export async function copyOn(
  host: Host,
  other: string,
  home: string,
  promised = noBallot,
): Promise<DiskCopy | undefined> {
  const { signed } = await host.peers.call(
    other,
    'diskCopy.store',
    { home, signed: await signDiskCopy(host, { format: 1, home, promised }), files: [] },
    answering,
  );
  return await openDiskCopy(host, home, signed);
}

/** From the first of these hosts that has it undamaged. */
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
 * A host that joins may soon be the only voter that is left, after a failure or a removal. So it does not wait for the holders
 * to send. Tries every disk but that of `leaving`, and rejects with the first error.
 */
export async function fetchCopies(host: Host, leaving?: string): Promise<void> {
  const self = await nodeNameOf(host);
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  // One of two hosts also fetches while its engine is stopped.
  const state = hosts.length === 2 ? undefined : await host.engine.state();
  const voters = state?.members.flatMap(({ name, online }) => (online ? name : [])) ?? hosts;
  const held = (await host.quorumDisks.mounted()).map(({ home }) => home);
  const errors: unknown[] = [];
  for (const home of hosts.filter((name) => name !== leaving && !held.includes(name))) {
    const holder = state?.quorumDisks.find((disk) => disk.home === home)?.mountedOn ?? undefined;
    for (const source of holder === undefined ? voters : [holder])
      if (source !== self) await fetchCopy(host, source, home).catch((error: unknown) => errors.push(error));
  }
  if (errors.length > 0) throw errors[0];
}

async function fetchCopy(host: Host, source: string, home: string): Promise<void> {
  for (let tries = 1; !(await tryFetch(host, source, home)); tries++) {
    if (tries === 5)
      throw new MinimeError({
        kind: 'busy',
        message: `${source} does not give a whole copy of the quorum disk of ${home}.`,
        cause: 'The disk keeps changing, or that copy is damaged.',
      });
    await host.clock.sleep(200);
  }
}

/** False if the disk was written or taken over meanwhile. */
async function tryFetch(host: Host, source: string, home: string): Promise<boolean> {
  const self = await nodeNameOf(host);
  const [theirs, own] = await Promise.all([copyOn(host, source, home), copyOn(host, self, home)]);
  if (theirs === undefined || !isLaterContent(theirs.content, own?.content)) return true;
  const signed = await signDiskCopy(host, theirs);
  let stored = await storeDiskCopy(host, { home, signed, files: [] });
  // Only files of the signed list are taken, and only one is in memory at a time.
  for (const name of stored.lacking) {
    const bytes = await fileFrom(host, [source], home, name);
    if (bytes === undefined) return false;
    stored = await storeDiskCopy(host, { home, signed, files: [bytes.toString('base64')] });
  }
  return !stored.isOutvoted && stored.lacking.length === 0;
}
