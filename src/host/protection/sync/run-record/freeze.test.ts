import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ownDisk } from '../../../cluster/quorum-disk/ownDisk.ts';
import { trustedRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { setFlag } from '../../../cluster/run-files/flags.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { sync } from '../sync.ts';
import { freezeRunRecord, noteAllStopped } from './freeze.ts';

let folder = '';
let fake: FakeHost;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-freeze-'));
  fake = new FakeHost(folder);
  await mkdir(fake.disks[0]?.folder ?? '');
  fake.define('aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa', 'web');
  await setFlag(fake.host, 'rejoined');
  await sync(fake.host);
});
afterEach(() => rm(folder, { recursive: true }));

it('lets other hosts start the VMs of a host that shut down, even if libvirt did not answer at first', async () => {
  fake.late = 1;
  await freezeRunRecord(fake.host);
  await noteAllStopped(fake.host);
  const disk = await ownDisk(fake.host);
  expect(disk && (await trustedRunRecord(disk))).toMatchObject({
    shutdown: { stoppedAt: fake.now },
    vms: [{ name: 'web' }],
  });
});

it('does so too if the host shuts down before it has started its own VMs', async () => {
  await rm(join(fake.host.paths.run, 'rejoined'));
  const web = fake.vms.get('aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa');
  if (web !== undefined) web.state = 'shut-off';
  await freezeRunRecord(fake.host);
  await noteAllStopped(fake.host);
  const disk = await ownDisk(fake.host);
  expect(disk && (await trustedRunRecord(disk))).toMatchObject({
    shutdown: { stoppedAt: fake.now },
    vms: [{ name: 'web' }],
  });
});
