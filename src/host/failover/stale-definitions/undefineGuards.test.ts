import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { plainImages } from '../../../embedded/backup/plainImages.ts';
import { handOver } from '../../actions/migration/handover.ts';
import { settleDeparture } from '../../backup/replication/departure.ts';
import { settleReplica } from '../../backup/replication/placing.ts';
import type { Replicating } from '../../backup/replication/ports.ts';
import { setFlag } from '../../cluster/run-files/flags.ts';
import { momentNow } from '../../replicas/loss.ts';
import { heldReplicas, replicaSources } from '../../replicas/records.ts';
import { defineCopy, fakeCluster, generationOf, record, stateOn, web } from '../../testing/fakeCluster.ts';
import type { FakeHost } from '../../testing/fakeHost.ts';
import { withHeldReplica } from '../../testing/heldReplica.ts';
import { forgetVm } from './forgetVm.ts';

const platformOf = ({ host }: FakeHost): Replicating => {
  const replication: Partial<Replicating['replication']> = {
    commitOverlays: async () => undefined,
    flatten: async () => undefined,
  };
  return { host, images: plainImages((path) => join(host.paths.state, path)), replication } as Replicating;
};

/** n2 runs the copy "new", which is the VM, and reports to n1 that it has saved it. Returns n1. */
async function withVmOnN2(): Promise<FakeHost> {
  const { n1, n2 } = await fakeCluster();
  defineCopy(n2, 'new', 'running');
  await record(n2, { current: generationOf('new', 'n2'), former: [{ id: 'kvm:old', until: n2.now }] });
  await setFlag(n1.host, 'rejoined');
  const call = n1.host.peers.call.bind(n1.host.peers);
  n1.host.peers.call = (async (...args: Parameters<typeof call>) =>
    args[1] === 'vm.secured' ? { secured: true } : await call(...args)) as typeof call;
  return n1;
}

it('a host forgets a VM only if its holder runs the same copy', async () => {
  const n1 = await withVmOnN2();
  const forget = () => forgetVm(n1.host, { uuid: web.uuid, holder: 'n2' });
  defineCopy(n1, 'old');
  expect(await forget()).toEqual({ forgotten: false, reason: 'n2 has another copy of it.' });
  expect(stateOn(n1)).toBe('shut-off');
  defineCopy(n1, 'new');
  expect(await forget()).toEqual({ forgotten: true });
  expect(stateOn(n1)).toBeUndefined();
});

it('the handover after a migration removes a definition only if the new host has the same copy', async () => {
  const n1 = await withVmOnN2();
  const stateAfterHandover = async (mark: string): Promise<string | undefined> => {
    defineCopy(n1, mark);
    expect(await handOver(n1.host, { ...web, to: 'n2' }, { wanted: true })).toBeUndefined();
    return stateOn(n1);
  };
  expect(await stateAfterHandover('old')).toBe('shut-off');
  expect(await stateAfterHandover('new')).toBeUndefined();
});

it('a replica that has not become the VM is not undefined while an admin lets it run', async () => {
  const { n1, held } = await withHeldReplica();
  await heldReplicas.write(n1.host, { ...held, taken: { mark: 'taken', isMove: false, isPlaced: false } });
  const settle = () => settleReplica(platformOf(n1), web.uuid);
  defineCopy(n1, 'taken', 'running');
  await expect(settle()).rejects.toMatchObject({ kind: 'busy' });
  expect(stateOn(n1)).toBe('running');
  defineCopy(n1, 'taken');
  await settle();
  expect(stateOn(n1)).toBeUndefined();
});

it('the disks that a VM has moved away from become its replica only if it is off there', async () => {
  const { n1, n3 } = await fakeCluster();
  await record(n1, {
    current: generationOf('new', 'n1'),
    former: [{ id: 'kvm:old', until: n1.now, overwritten: true }],
  });
  const platform = platformOf(n3);
  const disk = { target: 'vda', path: '/web.img' };
  const move = { to: 'n1', moment: await momentNow(n3.host), xml: '', mark: 'new' };
  const settleWhile = async (state: 'running' | 'shut-off') => {
    defineCopy(n3, 'old', state);
    await replicaSources.write(n3.host, { format: 1, ...web, copyId: 'kvm:old', disks: [disk], move });
    await writeFile(platform.images.at(disk.path), Buffer.alloc(4096));
    await settleDeparture(platform, web.uuid);
    return { state: stateOn(n3), replicaFrom: (await heldReplicas.read(n3.host, web.uuid))?.from };
  };
  expect(await settleWhile('running')).toEqual({ state: 'running' });
  expect(await settleWhile('shut-off')).toEqual({ replicaFrom: 'n1' });
});
