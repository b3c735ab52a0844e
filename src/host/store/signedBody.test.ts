import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { seal, unseal } from '../cluster/quorum-disk/signed.ts';
import type { Host } from '../host.ts';
import { fakeCluster, generationOf, record, web } from '../testing/fakeCluster.ts';
import { catchUp } from './catchUp.ts';
import { mirrorListOn } from './mirrors/fetchMirrors.ts';
import { storeInMirror } from './mirrors/mirrorFiles.ts';
import { emptyEntry } from './register/entry.ts';
import { answerWrite, entryPath } from './register/entryFiles.ts';

/* A newer release writes these bodies. The fields called `later` are unknown to this one. */

const ballot = { epoch: 5, writer: 'newer' };
const entry = { ...emptyEntry(web), ballot, later: 1, current: { ...generationOf('a', 'n1'), later: 2 } };
const file = { format: 1, uuid: web.uuid, promised: ballot, entry, later: 3 };

const vote = async (host: Host, body: object): Promise<string> =>
  (await answerWrite(host, seal('copies', body, await host.clusterKey()))).outcome;

async function storedOn(host: Host): Promise<unknown> {
  const text = await readFile(await entryPath(host, web.uuid), 'utf8');
  const opened = unseal('copies', text, await host.clusterKey());
  return opened.state === 'good' ? opened.body : opened;
}

it('a host that votes for an entry has stored all of it', async () => {
  const { n1 } = await fakeCluster();
  expect(await vote(n1.host, file)).toBe('stored');
  expect(await storedOn(n1.host)).toEqual(file);
});

it('a field that the writer has removed is not stored with its entry', async () => {
  const { n1 } = await fakeCluster();
  await vote(n1.host, file);
  const next = { epoch: 6, writer: 'newer' };
  const without = { ...file, promised: next, entry: { ...entry, ballot: next, later: undefined } };
  expect(await vote(n1.host, without)).toBe('stored');
  expect(await storedOn(n1.host)).toEqual(without);
});

it('a host that catches up gets all of an entry', async () => {
  const { n1, n2 } = await fakeCluster();
  await vote(n1.host, file);
  await catchUp(n2.host);
  expect(await storedOn(n2.host)).toMatchObject({ entry });
});

it('a change by this release passes on the fields that it does not know', async () => {
  const { n1, n2, n3 } = await fakeCluster();
  await vote(n1.host, file);
  await record(n2, { name: 'shop' });
  expect(await storedOn(n3.host)).toMatchObject({ entry: { name: 'shop', later: 1, current: { later: 2 } } });
});

it('a host that votes for the state of a quorum disk has stored all of its list', async () => {
  const { host } = (await fakeCluster()).n1;
  const content = { ballot, number: 1, files: {}, syncedAt: null, later: 1 };
  const list = { format: 1, home: 'n2', promised: ballot, content, later: 2 };
  const signed = seal('disk-copy', list, await host.clusterKey());
  expect(await storeInMirror(host, { home: 'n2', signed, files: [] })).toEqual({
    isOutvoted: false,
    lacking: [],
  });
  expect(await mirrorListOn(host, 'n1', 'n2', ballot)).toEqual(list);
});
