import { expect, it } from 'vitest';
import { start } from '../../actions/vms/start.ts';
import { defineCopy, fakeCluster, stateOn, web } from '../../testing/fakeCluster.ts';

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
