import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { diskOf } from '../cluster/quorum-disk/ownDisk.ts';
import { trustedRunRecord, writeRunRecord } from '../cluster/quorum-disk/runRecord.ts';
import { pendingRetries } from '../cluster/run-files/retries.ts';
import type { Host } from '../host.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { decideVmAnywhere } from './decideVm.ts';
import { dispatchHandlers } from './peers/handlers.ts';

const web1 = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const web2 = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
const db = 'cccccccc-cccc-4ccc-8ccc-cccccccccccc';
let folder = '';
let host: Host;

/** The quorum disks of n1 and n2, each with a VM called web, are mounted here. */
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-decide-'));
  const fake = new FakeHost(folder);
  host = fake.host;
  // Its clock would end every call at once.
  host.peers.call = (_name, call, params) => dispatchHandlers(host, 'n1')[call](params);
  const [own] = fake.disks;
  if (own === undefined) throw new Error('no disk');
  fake.disks.push({ ...own, home: 'n2', folder: join(folder, 'n2') });
  for (const disk of fake.disks) await mkdir(disk.folder, { recursive: true });
  await want('n1', { [web1]: 'web', [db]: 'db' });
  await want('n2', { [web2]: 'web', [db]: 'db' });
});
afterEach(() => rm(folder, { recursive: true }));

const disk = async (home: string) => {
  const found = await diskOf(host, home);
  if (found === undefined) throw new Error(`no disk of ${home}`);
  return found;
};
async function want(home: string, names: Record<string, string>): Promise<void> {
  const vms = Object.entries(names).map(([uuid, name]) => ({ uuid, name, memory: 1, vcpus: 1 }));
  await writeRunRecord(await disk(home), { format: 1, bootId: 'b', at: 1, stamp: 1, vms });
}
const wanted = async (home: string): Promise<string[]> =>
  (await trustedRunRecord(await disk(home)))?.vms.map(({ uuid }) => uuid) ?? [];

it('refuses a name that several VMs have, and lists them', async () => {
  await expect(decideVmAnywhere(host, 'web', 'leave-off')).rejects.toMatchObject({
    kind: 'conflict',
    info: { message: expect.stringContaining('2 VMs'), cause: `They are ${web1} on n1, ${web2} on n2.` },
  });
  await expect(decideVmAnywhere(host, 'web', 'try-again')).rejects.toMatchObject({ kind: 'conflict' });
  expect([await wanted('n1'), await wanted('n2')]).toEqual([
    [web1, db],
    [web2, db],
  ]);
  expect(await pendingRetries(host)).toEqual([]);
});

it('accepts the UUID instead', async () => {
  await decideVmAnywhere(host, web2.toUpperCase(), 'leave-off');
  expect([await wanted('n1'), await wanted('n2')]).toEqual([[web1, db], [db]]);
  await decideVmAnywhere(host, web1, 'try-again');
  expect(await pendingRetries(host)).toContain(web1);
});

it('accepts the name of one VM, even if it is on two quorum disks', async () => {
  await decideVmAnywhere(host, 'db', 'leave-off');
  expect([await wanted('n1'), await wanted('n2')]).toEqual([[web1], [web2]]);
  await expect(decideVmAnywhere(host, 'db', 'try-again')).rejects.toMatchObject({ kind: 'not-found' });
});
