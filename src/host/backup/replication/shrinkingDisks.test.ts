import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { replicaSources } from '../../replicas/records.ts';
import { fakeCluster, web } from '../../testing/fakeCluster.ts';
import { DamagedImage } from '../sources/libvirt/imageDamage.ts';
import { olderDisk } from './ownDisks.ts';
import { ShrinkingDisks } from './shrinkingDisks.ts';

async function watchedVm({ isDamaged }: { isDamaged: boolean }) {
  const { host } = (await fakeCluster()).n1;
  const folder = mkdtempSync(join(tmpdir(), 'minime-shrinking-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const disks = ['vda', 'vdb'].map((target) => ({ target, path: join(folder, target) }));
  for (const { path } of disks) writeFileSync(path, Buffer.alloc(4096));
  await replicaSources.write(host, { format: 1, ...web, copyId: 'kvm:', disks });
  const mustBeIntact = async (path) => {
    if (isDamaged) throw new DamagedImage(path, 'It is cut short.');
  };
  const platform = { host, images: { at: (path) => path }, replication: { mustBeIntact } };
  const vm = { ...web, state: 'running', spec: { disks: [] } };
  const watch = new ShrinkingDisks(platform);
  expect(await watch.faultOf(vm, disks, 'run 1')).toBeUndefined();
  return { platform, vm, disks, watch };
}

it.each([0, 1])('disk %i stays faulty after a cut, although its file grows again', async (index) => {
  const { platform, vm, disks, watch } = await watchedVm({ isDamaged: true });
  const fault = { message: `Its disk ${disks[index].path} was cut short while the VM ran.` };
  truncateSync(disks[index].path, 100);
  expect(await watch.faultOf(vm, disks, 'run 1')).toMatchObject(fault);
  truncateSync(disks[index].path, 8192);
  expect(await watch.faultOf(vm, disks, 'run 1')).toMatchObject(fault);
  expect(await olderDisk(platform, { ...vm, state: 'shut-off' })).toMatchObject(fault);
  expect(await new ShrinkingDisks(platform).faultOf(vm, disks, 'run 2')).toMatchObject(fault);
});

it('the fault ends with the replica, and does not pass to another copy', async () => {
  const { platform, vm, disks, watch } = await watchedVm({ isDamaged: true });
  truncateSync(disks[0].path, 0);
  expect(await watch.faultOf(vm, disks, 'run 1')).toBeDefined();
  const restored = { ...vm, spec: { ...vm.spec, copyMark: 'restore' } };
  expect(await new ShrinkingDisks(platform).faultOf(restored, disks, 'run 2')).toBeUndefined();
  await replicaSources.remove(platform.host, vm.uuid);
  expect(await watch.faultOf(vm, disks, 'run 1')).toBeUndefined();
});

it('a disk that an admin has made smaller is no fault', async () => {
  const { vm, disks, watch } = await watchedVm({ isDamaged: false });
  truncateSync(disks[0].path, 100);
  expect(await watch.faultOf(vm, disks, 'run 1')).toBeUndefined();
});
