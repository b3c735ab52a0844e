import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { announcer, forgetAnnounced, readAnnounced } from './announced.ts';

const web = { uuid: 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa', host: 'n3' };
const db = { uuid: 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb', host: 'n4' };
const minuteMs = 60_000;
let folder: string;
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-announced-'));
  fake = new FakeHost(folder);
});
afterEach(() => rm(folder, { recursive: true }));

const read = () => readAnnounced(fake.host);

describe('doubts about VMs', () => {
  it('outlive a restart of the agent, until the failover that had them continues', async () => {
    const before = announcer(fake.host, 'failover');
    await before('a', { vms: ['mail'], inDoubt: [web] });
    await before('b', { vms: [], inDoubt: [db] });
    await before('a', { vms: [], inDoubt: [web], isOver: true });
    await before('b', { vms: [], inDoubt: [db], isOver: true });
    await forgetAnnounced(fake.host);
    expect(await read()).toEqual({ announced: {}, inDoubt: [web, db] });
    const after = announcer(fake.host, 'failover');
    await after('a', { vms: [web.uuid], inDoubt: [] });
    expect(await read()).toEqual({ announced: { failover: [web.uuid] }, inDoubt: [db] });
    await after('b', { vms: [], inDoubt: [db] });
    fake.now += 60 * minuteMs;
    expect((await read()).inDoubt).toEqual([db]);
  });

  it('are still known if an agent of the previous release noted them', async () => {
    await mkdir(fake.host.paths.run, { recursive: true });
    const note = { vms: ['mail'], inDoubt: [web] };
    await writeFile(join(fake.host.paths.run, 'announced-failover.json'), JSON.stringify(note));
    expect(await read()).toEqual({ announced: { failover: ['mail'] }, inDoubt: [web] });
    await forgetAnnounced(fake.host);
    expect(await read()).toEqual({ announced: {}, inDoubt: [web] });
  });

  it('outlive an agent that was killed, but what it was about to start does not', async () => {
    await announcer(fake.host, 'rejoin')('a', { vms: ['mail'], inDoubt: [web] });
    fake.now += 60 * minuteMs;
    await forgetAnnounced(fake.host);
    expect(await read()).toEqual({ announced: {}, inDoubt: [web] });
  });

  it.each([5, -60])(
    'end after some minutes if nobody continues, also if the clock is set',
    async (minutes) => {
      const announce = announcer(fake.host, 'failover');
      await announce('a', { vms: [], inDoubt: [web], isOver: true });
      for (let restarts = 0; restarts < 3; restarts++) {
        await forgetAnnounced(fake.host);
        await announcer(fake.host, 'failover')('b', { vms: [], inDoubt: [] });
      }
      expect((await read()).inDoubt).toEqual([web]);
      fake.now += minutes * minuteMs;
      expect((await read()).inDoubt).toEqual([]);
      await forgetAnnounced(fake.host);
      expect(await read()).toEqual({ announced: {}, inDoubt: [] });
    },
  );
});
