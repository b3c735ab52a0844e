import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ListedVm } from '../../contract/host-api/vmList.ts';
import { diskOf } from '../cluster/quorum-disk/ownDisk.ts';
import { trustedRunRecord, writeRunRecord } from '../cluster/quorum-disk/runRecord.ts';
import { worldOf } from '../failover/kvm/world.ts';
import { decideVm, wantedVms } from '../failover/start/decideVm.ts';
import type { Host } from '../host.ts';
import { fakeCluster, otherUuid, web } from '../testing/fakeCluster.ts';
import { receiveVmLists } from './vmLists.ts';

const size = { memory: 1, vcpus: 1 };
const db = { uuid: otherUuid, name: 'db', ...size };
const recordedAt = 1000;

/** web as a list has it after a start at this time, which the run record has missed. */
const startedAt = (since: number): ListedVm => ({
  ...web,
  copyId: 'kvm:',
  wanted: true,
  since,
  autostart: false,
  unsaved: { ...web, ...size },
});

/** Returns n1, which has the quorum disk of the failed n2. Its run record has only db. */
async function holderWith(lists: Record<string, ListedVm>): Promise<Host> {
  const { n1 } = await fakeCluster();
  const { host } = n1;
  const folder = join(host.paths.state, 'disk-of-n2');
  await mkdir(folder, { recursive: true });
  n1.disks = [{ home: 'n2', folder, source: folder, readOnly: false }];
  await writeRunRecord(await diskOf(host, 'n2'), { format: 1, bootId: 'b', at: recordedAt, vms: [db] });
  for (const [of, vm] of Object.entries(lists))
    await receiveVmLists(host, of, { vms: [vm], stamp: 1, absent: [] });
  return host;
}

describe.each<[string, Record<string, ListedVm>, string[]]>([
  ['a start after the run record counts', { n2: startedAt(2000) }, ['web']],
  ['a start before the run record does not count', { n2: startedAt(500) }, []],
  [
    'a start does not count once another host has run the VM',
    { n2: startedAt(2000), n3: startedAt(3000) },
    [],
  ],
  [
    'a start does not count while only the disk of another host has the VM',
    { n2: startedAt(2000), n3: startedAt(1500) },
    [],
  ],
])('%s', (_, lists, expected) => {
  it('for a failover', async () => {
    const [disk] = await (await worldOf(await holderWith(lists), 'failover')).awayDisks();
    const found = await disk.runRecord();
    expect(found.value.vms.map(({ name }) => name)).toEqual(['db', ...expected]);
  });

  it('for an admin who names the VM', async () => {
    const { vms } = await wantedVms(await holderWith(lists), { vm: 'web' });
    expect(vms.map(({ name }) => name)).toEqual(expected);
  });

  it('for the run record, when an admin leaves another VM off', async () => {
    const host = await holderWith(lists);
    expect(await decideVm(host, { uuid: db.uuid, what: 'leave-off' })).toEqual({ known: true });
    const record = await trustedRunRecord(await diskOf(host, 'n2'));
    expect(record?.vms.map(({ name }) => name)).toEqual(expected);
  });
});
