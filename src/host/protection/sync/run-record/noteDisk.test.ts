import { cp, mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { diskOf } from '../../../cluster/quorum-disk/ownDisk.ts';
import { setFlag } from '../../../cluster/run-files/flags.ts';
import { worldOf } from '../../../failover/kvm/world.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { sync } from '../sync.ts';
import { leaveOff } from './changeWanted.ts';
import { acceptDisk } from './noteDisk.ts';

const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const gone = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
const hour = 3_600_000;
let folder: string;
let fake: FakeHost;
let disk: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-note-'));
  disk = join(folder, 'disk');
  await mkdir(disk);
  fake = new FakeHost(folder);
  // Disk timeouts never expire here.
  Object.assign(fake.host.clock, { sleep: () => new Promise(() => undefined) });
  fake.define(web, 'web', '<domain>2025</domain>');
  fake.define(gone, 'decommissioned');
  await setFlag(fake.host, 'rejoined');
  await sync(fake.host);
});
afterEach(() => rm(folder, { recursive: true }));

/** Reads the disk as a failover would. */
async function seen(): Promise<Record<string, string>> {
  const own = await (await worldOf(fake.host, 'failover')).ownDisk();
  const definitions = (await own?.definitions()) ?? [];
  const record = (await own?.runRecord())?.state ?? 'none';
  return { record, ...Object.fromEntries(definitions.map(({ uuid, state }) => [uuid, state])) };
}

async function changeVms(): Promise<void> {
  fake.now += hour;
  fake.vms.delete(gone);
  fake.define(web, 'web', '<domain>2026</domain>');
  await sync(fake.host);
}

const good = { record: 'good', [web]: 'good' };

describe('a quorum disk that was reverted to an earlier state', () => {
  it('is detected as a whole', async () => {
    expect(await seen()).toEqual({ ...good, [gone]: 'good' });
    await cp(disk, join(folder, 'snapshot'), { recursive: true });
    await changeVms();
    expect(await seen()).toEqual(good);
    await rm(disk, { recursive: true });
    await rename(join(folder, 'snapshot'), disk);
    expect(await seen()).toEqual({ record: 'old', [web]: 'tampered', [gone]: 'tampered' });
  });

  it('is detected by a single definition, even without a run record', async () => {
    const path = join(disk, 'definitions', `${web}.json`);
    await cp(path, join(folder, 'old.json'));
    await changeVms();
    const removed = join(disk, 'removed', `${gone}.json`);
    await rename(removed, join(disk, 'definitions', `${gone}.json`));
    expect(await seen()).toEqual({ ...good, [gone]: 'tampered' });
    await rename(join(folder, 'old.json'), path);
    await writeFile(join(disk, 'running.json'), 'damaged');
    expect(await seen()).toEqual({ record: 'unreadable', [web]: 'tampered', [gone]: 'tampered' });
  });

  it('is brought up to date by its own host, which reports it', async () => {
    await cp(disk, join(folder, 'snapshot'), { recursive: true });
    await changeVms();
    await rm(disk, { recursive: true });
    await rename(join(folder, 'snapshot'), disk);
    fake.now += 1000;
    expect((await sync(fake.host)).problems.map(({ id }) => id)).toContain('quorum-disk-was-old');
    expect(await seen()).toEqual(good);
    expect((await sync(fake.host)).problems).toEqual([]);
  });

  it('is accepted if an admin says so', async () => {
    await cp(disk, join(folder, 'snapshot'), { recursive: true });
    await changeVms();
    await rm(disk, { recursive: true });
    await rename(join(folder, 'snapshot'), disk);
    const mounted = await diskOf(fake.host, 'n1');
    expect(mounted && (await acceptDisk(fake.host, mounted))).toBe(true);
    expect(await seen()).toEqual({ ...good, [gone]: 'good' });
  });
});

describe('a good quorum disk never looks old', () => {
  const broken = new MinimeError({ kind: 'unreachable', message: 'The engine does not answer.' });

  it.each(['documents', 'createDocument', 'removeDocument'] as const)(
    'where a sync ends at %s',
    async (step) => {
      const works = { ...fake.host.engine };
      Object.assign(fake.host.engine, { [step]: () => Promise.reject(broken) });
      await changeVms();
      Object.assign(fake.host.engine, works);
      expect(await seen()).toEqual(good);
      fake.now += hour;
      fake.define(gone, 'another');
      await sync(fake.host);
      expect(await seen()).toEqual({ ...good, [gone]: 'good' });
      expect([...fake.documents.keys()].filter((name) => name.startsWith('disk-n1.'))).toHaveLength(1);
    },
  );

  it('when it was created anew, or the clock was set back, whether or not the engine answers', async () => {
    await rm(disk, { recursive: true });
    await mkdir(disk);
    fake.now += 1000;
    await sync(fake.host);
    expect(await seen()).toEqual({ ...good, [gone]: 'good' });
    fake.now -= 24 * hour;
    const works = { ...fake.host.engine };
    Object.assign(fake.host.engine, { documents: () => Promise.reject(broken) });
    await changeVms();
    Object.assign(fake.host.engine, works);
    expect(await seen()).toEqual(good);
  });

  it('and the cluster gets each change once, and nothing if there is none', async () => {
    const names = (): string[] => [...fake.documents.keys()];
    const first = names();
    for (let times = 0; times < 5; times++) {
      fake.now += hour;
      await sync(fake.host);
    }
    expect(names()).toEqual(first);
    await changeVms();
    const second = names();
    expect(second).not.toEqual(first);
    fake.now += 60_000;
    fake.define(gone, 'another');
    await sync(fake.host);
    expect(names()).toEqual(second);
    expect(await readdir(join(disk, 'definitions'))).toHaveLength(2);
    expect(await seen()).toEqual({ ...good, [gone]: 'good' });
  });
});

it('keeps what an admin decides about a VM while the note is renewed after a failover', async () => {
  let decided: Promise<boolean> | undefined;
  const decide = (): Promise<boolean> => (decided ??= leaveOff(fake.host, [gone]));
  const { engine } = fake.host;
  const documents = engine.documents.bind(engine);
  engine.documents = async (prefix) => {
    // The decision waits for this lock.
    if (!fake.held.has('sync')) await decide();
    return await documents(prefix);
  };
  const world = await worldOf(fake.host, 'failover');
  const own = await world.ownDisk();
  if (own === undefined) throw new Error('no disk');
  await world.noteDisk(own);
  expect(await decide()).toBe(true);
  const record = await own.runRecord();
  expect(record.state === 'good' && record.value.vms.map(({ uuid }) => uuid)).toEqual([web]);
});

it('writes no note about a quorum disk that leaves meanwhile: it would look old on its own host', async () => {
  const notes = [...fake.documents.keys()];
  const { engine, quorumDisks } = fake.host;
  const documents = engine.documents.bind(engine);
  engine.documents = async (prefix) => {
    quorumDisks.mounted = async () => [];
    return await documents(prefix);
  };
  const world = await worldOf(fake.host, 'failover');
  const own = await world.ownDisk();
  if (own === undefined) throw new Error('no disk');
  fake.now += hour;
  await world.noteDisk(own);
  expect([...fake.documents.keys()]).toEqual(notes);
});
