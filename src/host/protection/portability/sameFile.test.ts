import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Member } from '../../../contract/cluster/clusterState.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { keepTrial } from '../../cluster/run-files/trials.ts';
import type { Peers } from '../../ports/peers.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { mountedAs } from '../../util/proc.ts';
import { isSameFile, mustHaveFilesOf, mustNotHaveOtherFile } from './sameFile.ts';

const path = '/srv/vms/a.qcow2';
let folder = '';
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-same-'));
  fake = new FakeHost(folder);
});
afterEach(() => rm(folder, { recursive: true }));

it('two hosts have the same file if one sees what the other creates beside it', async () => {
  fake.seesMark = () => true;
  expect(await isSameFile(fake.host, 'n2', path)).toBe(true);
  await mustHaveFilesOf(fake.host, 'n2', [{ kind: 'file', at: path, type: 'nfs4' }]);
  fake.seesMark = () => false;
  expect(await isSameFile(fake.host, 'n2', path)).toBe(false);
  await expect(
    mustHaveFilesOf(fake.host, 'n2', [{ kind: 'file', at: path, type: 'nfs4' }]),
  ).rejects.toMatchObject({ kind: 'conflict', message: `${path} is another file on this host.` });
});

it('one wrong answer, or none, is no proof that they have different files', async () => {
  const answers = [false, true];
  fake.seesMark = () => answers.shift();
  expect(await isSameFile(fake.host, 'n2', path)).toBe(true);
  expect(await isSameFile(fake.host, 'n2', path)).toBeUndefined();
  fake.host.peers.call = () => Promise.reject(new MinimeError({ kind: 'timeout', message: 'No answer.' }));
  expect(await isSameFile(fake.host, 'n2', path)).toBeUndefined();
});

it('a VM does not start where its trial found another file, until other storage is mounted', async () => {
  const mount = { folder: '/srv/vms', fsType: 'nfs4', source: 'nas2:/vms', readOnly: false };
  const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
  const otherFile = { name: path, path, mount: mountedAs(mount) };
  await keepTrial(fake.host, {
    ...{ uuid, name: 'web', home: 'n2', at: 1, definition: '', hostFingerprint: '' },
    ...{ obstacles: [{ title: 'disk vda is another file', otherFile }], leftOut: [] },
  });
  const start = (xml = `<source file='${path}'/>`) => mustNotHaveOtherFile(fake.host, uuid, xml);
  fake.mounts = [mount];
  await expect(start()).rejects.toMatchObject({ kind: 'conflict' });
  fake.mounts = [{ ...mount, fsType: 'autofs', source: 'systemd-1' }];
  await expect(start()).rejects.toMatchObject({ kind: 'conflict' });
  // Its disk was moved.
  await start("<source file='/srv/new/a.qcow2'/>");
  fake.mounts = [{ ...mount, source: 'nas:/vms' }];
  await start();
  // The storage is the right one by now, although it is mounted under the same name.
  fake.mounts = [mount];
  fake.engine = { ...fake.engine, members: ['n1', 'n3'].map((name, index) => member(name, index + 1)) };
  // n3 could start the VM.
  fake.host.peers.call = (async (_host: string, name: string) =>
    name === 'survey' ? { trials: [{ uuid }] } : { marked: fake.seesMark(path) }) as unknown as Peers['call'];
  fake.seesMark = () => false;
  await expect(start()).rejects.toMatchObject({ kind: 'conflict' });
  fake.seesMark = () => true;
  await start();
});

const member = (name: string, nodeId: number): Member => ({ name, nodeId, online: true });
