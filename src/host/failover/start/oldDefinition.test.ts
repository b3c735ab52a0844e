import { expect, it } from 'vitest';
import { start } from '../../actions/vms/start.ts';
import { encodeDefinition } from '../../cluster/quorum-disk/format.ts';
import { configOf } from '../../host.ts';
import { ownDefinition } from '../../protection/sync/ownDefinition.ts';
import { defineCopy, defineWithDisks, fakeCluster, stateOn, web } from '../../testing/fakeCluster.ts';
import { startVm } from './startVm.ts';

it('a VM does not start at home from a disk on which another host has begun a snapshot', async () => {
  const { n1 } = await fakeCluster();
  defineCopy(n1, 'web');
  const vms = await n1.hypervisor.vms();
  n1.hypervisor.layersAbove = async () => [{ disk: '/shared/web.qcow2', above: '/shared/web.monday' }];
  const problems = await start(n1.host, vms);
  expect(stateOn(n1)).toBe('shut-off');
  expect(problems.get(web.uuid)?.cause).toMatch('/shared/web.monday');
  n1.hypervisor.layersAbove = async () => [];
  await start(n1.host, vms);
  expect(stateOn(n1)).toBe('running');
});

it('a VM whose own definition cannot be read whole does not start from below its snapshot', async () => {
  const { n1 } = await fakeCluster();
  const { host } = n1;
  const layer = { disk: '/shared/web.qcow2', above: '/shared/web.monday' };
  defineWithDisks(n1, web.uuid, [layer.disk]);
  const [vm = expect.unreachable()] = await n1.hypervisor.vms();
  const saved = encodeDefinition(
    await ownDefinition(host, await configOf(host), vm),
    await host.clusterKey(),
  );
  const request = { home: 'n1', definition: saved.toString('base64'), timeoutS: 60, until: n1.now };
  n1.hypervisor.content = () => Promise.reject(new Error('Its snapshots cannot be read.'));
  n1.hypervisor.layersAbove = async () => [layer];
  expect(await startVm(host, request)).toMatchObject({ outcome: 'failed' });
  expect(stateOn(n1)).toBe('shut-off');
  // The saved definition is no obstacle once this host's own one has the upper layer.
  defineWithDisks(n1, web.uuid, [layer.above]);
  n1.now += 1000;
  expect(await startVm(host, { ...request, until: n1.now })).toEqual({ outcome: 'running' });
});
