import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { copyDisksOf, type FakeCluster, fakeCluster } from '../../testing/fakeCluster.ts';
import type { FakeHost } from '../../testing/fakeHost.ts';
import { workingFolder } from './copiedDisks.ts';

const fileOn = ({ host }: FakeHost): string => join(workingFolder(host, 'n3'), 'moved.json');

async function change(holder: FakeHost, text: string): Promise<void> {
  await writeFile(fileOn(holder), text);
  await holder.host.quorumDisks.publish?.('n3');
}

/** n3 holds its own quorum disk, and all hosts have stored its first change. */
async function withCopiedDisk(): Promise<FakeCluster> {
  const cluster = await fakeCluster();
  for (const fake of [cluster.n1, cluster.n2, cluster.n3]) copyDisksOf(fake);
  await cluster.n3.host.quorumDisks.mount('n3');
  await change(cluster.n3, 'first');
  return cluster;
}

/** A mount first reads the host's own copy. Of the calls that follow, the one to `first` is answered before the others. */
function answerFirst({ host: { peers } }: FakeHost, first: string): void {
  const call = peers.call.bind(peers);
  let calls = 0;
  let onAnswered: () => void;
  const answered = new Promise<void>((resolve) => {
    onAnswered = resolve;
  });
  peers.call = async (to, ...rest) => {
    if (calls++ === 0) return await call(to, ...rest);
    if (to !== first) await answered;
    return await call(to, ...rest).finally(onAnswered);
  };
}

it('an earlier holder can no longer change a quorum disk', async () => {
  const { n1, n3 } = await withCopiedDisk();
  await n1.host.quorumDisks.mount('n3');
  await expect(change(n3, 'too late')).rejects.toThrow('cannot be saved');
  await expect(change(n1, 'second')).resolves.toBeUndefined();
});

it('a new holder gets the last change, whichever host has missed it', async () => {
  for (const [missing, first] of [
    ['n1', 'n1'],
    ['n1', 'n2'],
    ['n2', 'n1'],
    ['n2', 'n2'],
  ] as const) {
    const { n1, n3, silent } = await withCopiedDisk();
    silent.add(missing);
    await change(n3, 'second');
    silent.delete(missing);
    silent.add('n3');
    answerFirst(n1, first);
    await n1.host.quorumDisks.mount('n3');
    expect(await readFile(fileOn(n1), 'utf8')).toBe('second');
  }
});
