import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { plainImages } from '../../embedded/backup/plainImages.ts';
import { dayMs, hourMs } from '../../util/units.ts';
import { noteMigrated, receiveWithReplica } from '../actions/migration/replicaMove.ts';
import { changeSnapshot } from '../actions/vms/changeSnapshot.ts';
import { retireCopy } from '../backup/replication/oldCopies.ts';
import { tendOldDisks } from '../backup/replication/oldDisks.ts';
import { settleReplica } from '../backup/replication/placing.ts';
import type { Replicating } from '../backup/replication/ports.ts';
import { ReplicaReceiver } from '../backup/targets/replica/receiver.ts';
import { localStore } from '../backup/targets/replica/store.ts';
import { previewReplica, takeReplica } from '../failover/start/takeReplica.ts';
import {
  damageEntry,
  defineCopy,
  defineWithDisks,
  fakeCluster,
  generationOf,
  otherUuid,
  record,
  stateOn,
  web,
} from '../testing/fakeCluster.ts';
import type { FakeHost } from '../testing/fakeHost.ts';
import { withHeldReplica } from '../testing/heldReplica.ts';
import { writeUntilReboot } from '../util/atomicFile.ts';
import { changeReplicaSettings } from './changeSettings.ts';
import { openDefinition, signedDefinition } from './definition.ts';
import { judgeReplica, replicasRunPath } from './loss.ts';
import { heldReplicas, oldDisks, replicaSources, replicasFolder } from './records.ts';
import { fetchReplicaSettings, isGivenUp, isReplicated, replicaDocument } from './settings.ts';
import { isReplaced } from './unneeded.ts';

const disk = { target: 'vda', path: '/web.img' };
const { signal } = new AbortController();

const platformOf = ({ host }: FakeHost, replication: Partial<Replicating['replication']> = {}): Replicating =>
  ({ host, images: plainImages((path) => join(host.paths.state, path)), replication }) as Replicating;

async function withFencedSource(): Promise<FakeHost> {
  const { n1, silent } = await withHeldReplica();
  silent.add('n3');
  n1.now += 300_000;
  n1.host.engine.lossOf = async () => ({ state: 'fenced', fencedAt: n1.now });
  return n1;
}

it('a replica is not taken if it would lose more than the admin has accepted', async () => {
  const n1 = await withFencedSource();
  n1.backupWork = async () => ({});
  for (const acceptedS of [undefined, 299])
    await expect(takeReplica(n1.host, web, acceptedS)).rejects.toThrow('would lose up to');
});

it('a replica is not offered while two copies claim to be the VM', async () => {
  const n1 = await withFencedSource();
  expect(await previewReplica(n1.host, web)).toMatchObject({ lossS: 300 });
  await record(n1, { rivals: [generationOf('rival', 'n2')] });
  await expect(previewReplica(n1.host, web)).rejects.toThrow('two of its copies');
});

it('a receiver takes a pass only from the host and the generation that the record names', async () => {
  const { n1 } = await withHeldReplica();
  const begin = async (from: string, generation: string): Promise<unknown> => {
    const receiver = new ReplicaReceiver(localStore(platformOf(n1)), from);
    try {
      return await receiver.handlers.begin({ uuid: web.uuid, generation }, { signal } as never);
    } finally {
      await receiver.close();
    }
  };
  await expect(begin('n2', 'first')).rejects.toThrow('is not the VM');
  await expect(begin('n3', 'earlier')).rejects.toThrow('is not the VM');
  await expect(begin('n3', 'first')).resolves.toMatchObject({ ageMs: 0 });
});

it('a replica from before a return to a snapshot does not start', async () => {
  const { n1, n3, held } = await withHeldReplica();
  defineCopy(n3, 'first', 'running');
  n3.hypervisor.snapshots.list = async () => [{ name: 'before' }] as never;
  await changeSnapshot(n3.host, { uuid: web.uuid, change: { what: 'revert', name: 'before' } });
  expect(await judgeReplica(n1.host, held)).toMatchObject({
    obstacle: expect.stringContaining('snapshot'),
    // An admin can still choose it.
    earlierLossS: expect.any(Number),
  });
});

it('a VM that has moved to its replica runs as soon as the move ends', async () => {
  const { n1, n3, held } = await withHeldReplica();
  defineWithDisks(n3, web.uuid, [disk.path]);
  const [vm = expect.unreachable()] = await n3.hypervisor.vms();
  const definition = await signedDefinition(n3.host, vm, await n3.hypervisor.content(web.uuid));
  await heldReplicas.write(n1.host, { ...held, definition });
  n1.backupWork = async (_name, params) => {
    defineCopy(n1, (params as { mark: string }).mark, 'paused');
    await noteMigrated(n1.host, 'n3', held);
  };
  await receiveWithReplica(n1.host, 'n3', { ...held, resumes: true });
  expect(stateOn(n1)).toBe('running');
});

it('a VM that has arrived paused is resumed although its move was cut off', async () => {
  const { n1, held } = await withHeldReplica();
  const taken = { mark: 'moved', isMove: true, resumes: true, isPlaced: true };
  await heldReplicas.write(n1.host, { ...held, disks: [{ ...disk, size: 1 }], taken });
  await record(n1, { current: generationOf('moved', 'n1'), ancestors: ['first'] });
  defineCopy(n1, 'moved', 'paused');
  await settleReplica(platformOf(n1, { commitOverlays: async () => undefined }), web.uuid);
  expect(stateOn(n1)).toBe('running');
});

it('a replica counts as given up only by the settings of a cluster with quorum', async () => {
  const { n1 } = await fakeCluster();
  expect(await isGivenUp(n1.host, web.uuid)).toBe(false);
  await replicaDocument.change(n1.host.engine, () => ({ vms: {}, limit: 50 }));
  expect(await isGivenUp(n1.host, web.uuid)).toBe(true);
  n1.engine.quorate = false;
  expect(await isGivenUp(n1.host, web.uuid)).toBe(false);
});

it('a replica counts as replaced only by a newer one', async () => {
  const { n1, n3, held } = await withHeldReplica();
  for (const fake of [n1, n3]) fake.now += hourMs;
  const isReplacedByOneOf = async (at: number): Promise<boolean> => {
    await writeUntilReboot(
      replicasRunPath(n3.host, 'sending.json'),
      JSON.stringify([{ ...web, peer: 'n2', at, sent: 0 }]),
    );
    return await isReplaced(n1.host, held, 'n1');
  };
  expect(await isReplacedByOneOf(held.moment.at - 5000)).toBe(false);
  expect(await isReplacedByOneOf(held.moment.at + 5000)).toBe(true);
});

it('an old copy is not retired if it has written after its failover', async () => {
  const { n1, n3 } = await fakeCluster();
  defineCopy(n3, 'old');
  defineCopy(n1, 'new', 'running');
  await replicaSources.write(n3.host, { format: 1, ...web, copyId: 'kvm:old', disks: [disk] });
  await record(n1, {
    current: generationOf('new', 'n1'),
    former: [{ id: 'kvm:old', until: n1.now, replicated: true }],
  });
  await retireCopy(platformOf(n3, { writtenAt: async () => n1.now + hourMs }), web.uuid);
  expect(stateOn(n3)).toBe('shut-off');
  await retireCopy(platformOf(n3, { writtenAt: async () => n1.now - hourMs }), web.uuid);
  expect(stateOn(n3)).toBeUndefined();
});

it('an old copy is not retired while it is not known when its disk was written', async () => {
  const { n1, n3 } = await fakeCluster();
  defineCopy(n3, 'old');
  defineCopy(n1, 'new', 'running');
  await replicaSources.write(n3.host, { format: 1, ...web, copyId: 'kvm:old', disks: [disk] });
  await record(n1, {
    current: generationOf('new', 'n1'),
    former: [{ id: 'kvm:old', until: n1.now, replicated: true }],
  });
  const retireAfter = (code: string): Promise<void> =>
    retireCopy(
      platformOf(n3, { writtenAt: () => Promise.reject(Object.assign(new Error(code), { code })) }),
      web.uuid,
    );
  await expect(retireAfter('EIO')).rejects.toThrow('EIO');
  expect(stateOn(n3)).toBe('shut-off');
  // A disk that is gone has no writes to lose.
  await retireAfter('ENOENT');
  expect(stateOn(n3)).toBeUndefined();
});

it('an old copy is not retired while its disk is not mounted', async () => {
  const { n1, n3 } = await fakeCluster();
  defineCopy(n3, 'old');
  defineCopy(n1, 'new', 'running');
  const disks = [{ ...disk, path: '/data/web.img' }];
  await replicaSources.write(n3.host, {
    format: 1,
    ...web,
    copyId: 'kvm:old',
    disks,
    mountPoints: ['/data'],
  });
  await record(n1, {
    current: generationOf('new', 'n1'),
    former: [{ id: 'kvm:old', until: n1.now, replicated: true }],
  });
  const writtenAt = () => Promise.reject(Object.assign(new Error('ENOENT'), { code: 'ENOENT' }));
  await expect(retireCopy(platformOf(n3, { writtenAt }), web.uuid)).rejects.toThrow('/data');
  expect(stateOn(n3)).toBe('shut-off');
});

it('the disks from before a failover stay until their date, and while a VM has them attached', async () => {
  const { n1, n3 } = await fakeCluster();
  await record(n1, { current: generationOf('new', 'n1') });
  defineCopy(n1, 'new', 'running');
  const platform = platformOf(n3);
  const file = '/web.img.before-failover';
  const sets = [{ disks: [{ ...disk, file }], until: n3.now + 7 * dayMs, isSeed: false }];
  await oldDisks.write(n3.host, { format: 1, ...web, sets });
  await writeFile(platform.images.at(file), 'the last writes');
  const stays = async (): Promise<boolean> => {
    await tendOldDisks(platform, web.uuid, signal);
    return existsSync(platform.images.at(file));
  };
  expect(await stays()).toBe(true);
  n3.now += 8 * dayMs;
  defineWithDisks(n3, otherUuid, [file]);
  expect(await stays()).toBe(true);
  n3.vms.clear();
  // They also stay while no host has the VM any more.
  n1.vms.clear();
  expect(await stays()).toBe(true);
  defineCopy(n1, 'new', 'running');
  expect(await stays()).toBe(false);
});

it.each([
  ['the VM has no replica yet', true, false],
  ['only they have its snapshots', false, true],
])('old disks stay beyond their date if %s', async (_why, isWished, hasSnapshots) => {
  const { n1, n3 } = await fakeCluster();
  await record(n1, { current: generationOf('new', 'n1') });
  defineCopy(n1, 'new', 'running');
  const wish = { name: web.name, intervalS: 10, mostLossS: 90 };
  if (isWished)
    await replicaDocument.change(n3.host.engine, () => ({ vms: { [web.uuid]: wish }, limit: 50 }));
  await fetchReplicaSettings(n3.host);
  const platform = platformOf(n3);
  const file = '/web.img.before-failover';
  const state = { id: '0123abcd', definition: '', at: 0, hasSnapshots };
  const sets = [{ disks: [{ ...disk, file }], until: n3.now - dayMs, isSeed: false, state }];
  await oldDisks.write(n3.host, { format: 1, ...web, sets });
  await writeFile(platform.images.at(file), 'the last writes');
  await tendOldDisks(platform, web.uuid, signal);
  expect(existsSync(platform.images.at(file))).toBe(true);
});

it('a replica is not deleted while the host of its VM is offline, even if the own entry is damaged', async () => {
  const { n1, silent } = await withHeldReplica();
  silent.add('n3');
  n1.engine.members = n1.engine.members.map((each) => ({ ...each, online: each.name !== 'n3' }));
  await damageEntry(n1);
  await expect(changeReplicaSettings(n1.host, { vms: { [web.uuid]: null } }, undefined)).rejects.toThrow(
    'It is not known which copy',
  );
});

it('a VM counts as replicated although the file of the settings is damaged', async () => {
  const { n3 } = await withHeldReplica();
  await writeFile(join(replicasFolder(n3.host), 'settings.json'), '{');
  expect(await isReplicated(n3.host, web.uuid)).toBe(true);
});

it('a host that can read no settings does not guess whether a VM is replicated, until it has fetched them', async () => {
  const { n3 } = await withHeldReplica();
  await writeFile(join(replicasFolder(n3.host), 'settings.json'), '{');
  const withoutEngine = () =>
    vi.spyOn(replicaDocument, 'read').mockRejectedValueOnce(new Error('No engine.'));
  onTestFinished(() => void vi.restoreAllMocks());
  withoutEngine();
  await expect(isReplicated(n3.host, web.uuid)).rejects.toThrow('settings.json');
  await fetchReplicaSettings(n3.host);
  withoutEngine();
  expect(await isReplicated(n3.host, web.uuid)).toBe(true);
});

it('a pass has its definition although the list of autostarts is damaged', async () => {
  const { n3 } = await withHeldReplica();
  defineWithDisks(n3, web.uuid, [disk.path]);
  await writeFile(join(n3.host.paths.state, 'autostart.json'), '{');
  const [vm = expect.unreachable()] = await n3.hypervisor.vms();
  const signed = await signedDefinition(n3.host, vm, await n3.hypervisor.content(web.uuid));
  expect(await openDefinition(n3.host, web.uuid, signed)).toMatchObject({ autostart: false });
});
