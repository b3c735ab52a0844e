import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { covers, type NewAcknowledgement } from '../../../contract/cluster/acknowledgement.ts';
import type { Finding } from '../../../contract/finding.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { acknowledge, readAcknowledged, withdrawAcknowledgement } from './acknowledged.ts';

const hourMs = 3600_000;
const clock: NewAcknowledgement = {
  problem: 'clock-not-synchronised|n1|',
  title: 'The clock is not synchronised.',
  severity: 'warning',
};
const finding: Finding = {
  id: 'clock-not-synchronised',
  host: 'n1',
  severity: 'warning',
  title: clock.title,
};
let folder = '';
let fake: FakeHost;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-acknowledged-'));
  fake = new FakeHost(folder);
});
afterEach(() => rm(folder, { recursive: true }));

const known = async () => (await readAcknowledged(fake.host)).map(({ problem, by }) => `${problem} ${by}`);

it('keeps acknowledgements in the cluster until they expire', async () => {
  await acknowledge(fake.host, [{ ...clock, forHours: 24, note: 'ticket 7' }], 'ann@desk');
  expect(await readAcknowledged(fake.host)).toEqual([
    { ...clock, note: 'ticket 7', by: 'ann@desk', at: fake.now, until: fake.now + 24 * hourMs },
  ]);
  fake.now += 24 * hourMs;
  expect(await known()).toEqual([]);
});

it('replaces an earlier acknowledgement, and can withdraw it', async () => {
  await acknowledge(fake.host, [clock], 'ann@desk');
  await acknowledge(fake.host, [{ ...clock, forHours: 1 }], 'ben@laptop');
  expect(await known()).toEqual([`${clock.problem} ben@laptop`]);
  await withdrawAcknowledgement(fake.host, [clock.problem]);
  expect(await known()).toEqual([]);
});

it('loses no acknowledgement if another admin is faster', async () => {
  const { engine } = fake.host;
  const create = engine.createDocument.bind(engine);
  let raced = false;
  engine.createDocument = async (name, text) => {
    if (!raced) {
      raced = true;
      await acknowledge(fake.host, [{ ...clock, problem: 'other||' }], 'ben@laptop');
    }
    return await create(name, text);
  };
  await acknowledge(fake.host, [clock], 'ann@desk');
  expect((await known()).sort()).toEqual([`${clock.problem} ann@desk`, 'other|| ben@laptop']);
});

it('hides no problem if the document cannot be read', async () => {
  fake.documents.set('acknowledged-3', '{"damaged');
  expect(await known()).toEqual([]);
  await acknowledge(fake.host, [clock], 'ann@desk');
  expect(await known()).toHaveLength(1);
});

it('covers a problem until it changes or the acknowledgement expires, and never one that got worse', () => {
  const word = { ...clock, by: 'ann', at: 0 };
  expect(covers(word, finding)).toBe(true);
  expect(covers(word, { ...finding, title: 'Another.' })).toBe(false);
  expect(covers({ ...word, until: 9 }, { ...finding, title: 'Another.' })).toBe(true);
  expect(covers({ ...word, until: 9 }, { ...finding, severity: 'error' })).toBe(false);
  expect(covers(word, { ...finding, host: 'n2' })).toBe(false);
  const oneDown = { ...word, severity: 'error' as const, title: '1 VM is down.', until: 9 };
  expect(covers(oneDown, { ...finding, severity: 'error', title: '1 VM is down.' })).toBe(true);
  expect(covers(oneDown, { ...finding, severity: 'error', title: '9 VMs are down.' })).toBe(false);
});
