import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readGuests } from '../../cluster/quorum-disk/guests.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { secured } from './secured.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
let folder = '';
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-secured-'));
  fake = new FakeHost(folder);
  await mkdir(join(folder, 'disk'));
});
afterEach(() => rm(folder, { recursive: true }));

describe('a VM is secured', () => {
  it('when its definition is on the quorum disk of its host', async () => {
    fake.define(uuid, 'vm');
    expect(await secured(fake.host, { uuid, wanted: true })).toEqual({ secured: true });
  });

  it('and remembers to which other host the VM belongs, for as long as it has the VM', async () => {
    const other = uuid.replaceAll('a', 'b');
    const guests = async () => {
      const disk = await ownDisk(fake.host);
      return disk === undefined ? [] : [...(await readGuests(disk))];
    };
    fake.define(uuid, 'vm');
    await secured(fake.host, { uuid, wanted: true, home: 'n2' });
    // Not everyone who asks knows its home.
    await secured(fake.host, { uuid, wanted: false });
    expect(await guests()).toEqual([[uuid, 'n2']]);
    fake.vms.clear();
    fake.define(other, 'other');
    fake.now += 25 * 3600_000;
    await secured(fake.host, { uuid: other, wanted: true, home: 'n3' });
    expect(await guests()).toEqual([[other, 'n3']]);
    await secured(fake.host, { uuid: other, wanted: true, home: 'n1' });
    expect(await guests()).toEqual([]);
  });

  it('also while it keeps changing', async () => {
    fake.define(uuid, 'vm');
    let looks = 0;
    const hypervisor = { ...fake.host.hypervisor };
    fake.host.hypervisor.vms = async () =>
      (await hypervisor.vms()).map((vm) => ({ ...vm, definitionHash: String(Math.floor(looks++ / 2)) }));
    expect(await secured(fake.host, { uuid, wanted: true })).toEqual({ secured: true });
  });

  it.each<[string, () => void, string]>([
    ['not known there', () => fake.vms.clear(), 'does not have this VM'],
    ['on a host without its disk', () => fake.disks.splice(0), 'not mounted'],
    ['on a host that does not answer', () => void (fake.reachable = false), 'does not answer'],
    ['on a host of no cluster', () => void (fake.config = undefined), 'no cluster'],
  ])('but not %s', async (_case, change, reason) => {
    fake.define(uuid, 'vm');
    change();
    expect(await secured(fake.host, { uuid, wanted: true })).toEqual({
      secured: false,
      reason: expect.stringContaining(reason),
    });
  });
});
