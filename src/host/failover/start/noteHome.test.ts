import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { homeElsewhere } from '../../actions/migration/homeOf.ts';
import { dispatchHandlers } from '../../api/peers/handlers.ts';
import { readGuests } from '../../cluster/quorum-disk/guests.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { rememberedHome } from '../../protection/sync/guestHome.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { noteHome } from './noteHome.ts';

const vm = { uuid: 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa', name: 'vm', home: 'n2' };
let folder = '';
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-home-'));
  fake = new FakeHost(folder);
  await mkdir(join(folder, 'disk'));
  fake.host.peers.call = () => Promise.resolve({ leaving: true } as never);
});
afterEach(() => rm(folder, { recursive: true }));
const expectIt = () => dispatchHandlers(fake.host, 'n2')['vm.expect'](vm);

async function guestsOnDisk(): Promise<[uuid: string, home: string][]> {
  const disk = await ownDisk(fake.host);
  return disk === undefined ? [] : [...(await readGuests(disk))];
}

describe('a host that is about to receive a VM', () => {
  it('has noted to which host it belongs when it lets the VM come', async () => {
    fake.host.clock.sleep = () => new Promise(() => undefined);
    await expectIt();
    expect(await guestsOnDisk()).toEqual([[vm.uuid, 'n2']]);
  });

  it('does so even if it cannot write its own files', async () => {
    fake.host.clock.sleep = () => new Promise(() => undefined);
    await writeFile(fake.host.paths.state, 'not a folder');
    await noteHome(fake.host, vm);
    expect(await guestsOnDisk()).toEqual([[vm.uuid, 'n2']]);
  });

  it('knows that also while its quorum disk is not here', async () => {
    fake.host.clock.sleep = () => new Promise(() => undefined);
    fake.disks = [];
    const members = ['n1', 'n2'].map((name, index) => ({ name, nodeId: index + 1, online: true }));
    fake.engine = { ...fake.engine, members };
    await expectIt();
    expect(await homeElsewhere(fake.host, vm.uuid)).toBe('n2');
  });

  it('lets it come even if its quorum disk does not answer', async () => {
    fake.host.quorumDisks.mounted = () => new Promise(() => undefined);
    expect(await expectIt()).toEqual({});
    await expect.poll(() => rememberedHome(fake.host, vm.uuid)).toBe('n2');
  });
});
