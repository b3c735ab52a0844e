import { MinimeError } from '../../contract/errors.ts';
import { noBallot } from '../copies/entry.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { type DiskCopy, isLaterContent, openDiskCopy, signDiskCopy, storeDiskCopy } from './diskCopyStore.ts';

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

/** A host that joins may soon be the only voter that is left, after a failure or a removal. So it does not wait for the holders to send. */
export async function fetchCopies(host: Host): Promise<void> {
  const self = await nodeNameOf(host);
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  const partner = hosts.length === 2 ? hosts.find((name) => name !== self) : undefined;
  const placements = partner === undefined ? (await host.engine.state()).quorumDisks : [];
  const held = (await host.quorumDisks.mounted()).map(({ home }) => home);
  for (const home of hosts) {
    const source = partner ?? placements.find((disk) => disk.home === home)?.mountedOn ?? self;
    if (source === self || held.includes(home)) continue;
    for (let tries = 1; !(await fetchCopy(host, source, home)); tries++) {
      if (tries === 5)
        throw new MinimeError({
          kind: 'busy',
          message: `${source} does not give a whole copy of the quorum disk of ${home}.`,
          cause: 'The disk keeps changing, or that copy is damaged.',
        });
      await host.clock.sleep(200);
    }
  }
}

/** False if the disk was written or taken over meanwhile. */
async function fetchCopy(host: Host, source: string, home: string): Promise<boolean> {
  const self = await nodeNameOf(host);
  const [theirs, own] = await Promise.all([copyOn(host, source, home), copyOn(host, self, home)]);
  if (theirs === undefined || !isLaterContent(theirs.content, own?.content)) return true;
  const signed = await signDiskCopy(host, theirs);
  const files: string[] = [];
  for (const name of (await storeDiskCopy(host, { home, signed, files })).lacking)
    files.push((await host.peers.call(source, 'diskCopy.file', { home, name }, answering)).file ?? '');
  const { lacking, isOutvoted } = await storeDiskCopy(host, { home, signed, files });
  return !isOutvoted && lacking.length === 0;
}
