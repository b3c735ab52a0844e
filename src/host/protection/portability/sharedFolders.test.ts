import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import type { Mount } from '../../ports/machine.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { PortabilityReader, publishFacts } from './reader.ts';
import { folderProblems } from './sharedFolders.ts';

const root: Mount = { folder: '/', fsType: 'ext4', source: '/dev/sda1', readOnly: false };
const nfs = (server: string): Mount => ({
  ...{ folder: '/srv/vms', fsType: 'nfs4', source: 'nas:/vms', readOnly: false },
  server,
});

/** What n1 reports with these mounts, while n2 has others. */
async function reported(here: Mount[], there: Mount[]): Promise<string[]> {
  const fake = new FakeHost(tmpdir());
  if (fake.config !== undefined) fake.config = { ...fake.config, sharedFolders: ['/srv/vms'] };
  fake.mounts = there;
  await publishFacts(fake.host);
  fake.published = new Map([['n2', fake.published.get('n1') ?? '']]);
  fake.mounts = here;
  return (await folderProblems(fake.host, new PortabilityReader(fake.host))).map(({ title }) => title);
}

it('reports a shared folder that is mounted on another host, and not here', async () => {
  const there = [root, nfs('192.0.2.50')];
  expect(await reported([root], there)).toEqual(['The shared folder /srv/vms is not mounted.']);
  expect(await reported(there, there)).toEqual([]);
});

it('does not report one that this host serves, or that is mounted on access', async () => {
  expect(await reported([root], [root, nfs('192.0.2.1')])).toEqual([]);
  const automount = { ...root, folder: '/srv/vms', fsType: 'autofs' };
  expect(await reported([root, automount], [root, nfs('192.0.2.50')])).toEqual([]);
  expect(await reported([root], [root, automount, nfs('192.0.2.50')])).toEqual([]);
});
