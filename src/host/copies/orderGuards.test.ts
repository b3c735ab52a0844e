import { expect, it, vi } from 'vitest';
import { decideCopy } from '../api/copy-actions/decideCopy.ts';
import { mustBeNew } from '../backup/import/mustBeNew.ts';
import { answerWrite, signFile } from '../store/register/entryFiles.ts';
import { defineCopy, fakeCluster, generationOf, record, stateOn, web } from '../testing/fakeCluster.ts';
import { receiveVmLists } from '../wanted/vmLists.ts';
import { withOrder } from './order.ts';
import { removeOutdated } from './removeOutdated.ts';
import { mustBeReplaceable } from './replaceable.ts';

const discard = { copy: { ...web, id: 'kvm:old', host: 'n1' }, what: 'discard' } as const;

it('an order begins only once a silent host answers or is fenced', async () => {
  const { n1, silent } = await fakeCluster();
  const work = vi.fn<() => Promise<void>>(async () => undefined);
  silent.add('n3');
  await expect(withOrder(n1.host, web, 'restore', work)).rejects.toThrow('n3');
  expect(work).not.toHaveBeenCalled();
  for (const member of n1.engine.members) member.online = member.name !== 'n3';
  n1.host.engine.lossOf = async () => ({ state: 'fenced', fencedAt: n1.now });
  await withOrder(n1.host, web, 'restore', work);
  expect(work).toHaveBeenCalledOnce();
});

it('a VM is not replaced while a silent host may run it', async () => {
  const { n1, silent } = await fakeCluster();
  const replacing = { to: 'kvm', isOfVmware: false } as const;
  await expect(mustBeReplaceable(n1.host, web, replacing)).resolves.toMatchObject({ copies: [] });
  silent.add('n3');
  await expect(mustBeReplaceable(n1.host, web, replacing)).rejects.toThrow('n3');
});

it('a host refuses a writer whose ballot is lower than one that it has stored', async () => {
  const { host } = (await fakeCluster()).n1;
  const outcomes: string[] = [];
  for (const epoch of [5, 4, 6]) {
    const signed = await signFile(host, { format: 1, uuid: web.uuid, promised: { epoch, writer: 'a' } });
    outcomes.push((await answerWrite(host, signed)).outcome);
  }
  expect(outcomes).toEqual(['stored', 'outvoted', 'stored']);
});

it('a VM is not imported while another host has it', async () => {
  const { n1, n2 } = await fakeCluster();
  expect(await mustBeNew(n1.host, web)).toEqual([]);
  defineCopy(n2, 'old');
  await expect(mustBeNew(n1.host, web)).rejects.toThrow('exists already: on n2');
});

it('a clean-up removes a copy only while it is outdated', async () => {
  const { n1 } = await fakeCluster();
  defineCopy(n1, 'old');
  await record(n1, { current: generationOf('old', 'n1') });
  await removeOutdated(n1.host, web, 'kvm:old');
  expect(stateOn(n1)).toBe('shut-off');
  await record(n1, { current: generationOf('new', 'n2'), ancestors: ['old'] });
  await removeOutdated(n1.host, web, 'kvm:old');
  expect(stateOn(n1)).toBeUndefined();
});

it('an admin can discard an outdated copy only while it is off', async () => {
  const { n1 } = await fakeCluster();
  defineCopy(n1, 'old', 'running');
  await record(n1, { current: generationOf('new', 'n2') });
  await expect(decideCopy(n1.host, discard)).rejects.toThrow('runs on n1');
  await n1.hypervisor.destroy(web.uuid);
  await decideCopy(n1.host, discard);
  expect(stateOn(n1)).toBeUndefined();
});

it('an admin cannot discard one of two rival copies', async () => {
  const { n1 } = await fakeCluster();
  defineCopy(n1, 'old');
  await record(n1, { current: generationOf('new', 'n2'), rivals: [generationOf('old', 'n1')] });
  await expect(decideCopy(n1.host, discard)).rejects.toThrow('may be the VM');
  expect(stateOn(n1)).toBe('shut-off');
});

it('an order does not switch if the host that had the VM has left the cluster meanwhile', async () => {
  const { n1 } = await fakeCluster();
  const listed = { ...web, copyId: 'kvm:', wanted: true, autostart: false, since: 1 };
  await receiveVmLists(n1.host, 'n3', { vms: [listed], stamp: 1, absent: [] });
  const make = vi.fn<() => Promise<void>>(async () => undefined);
  const restoring = withOrder(n1.host, web, 'restore', async ({ mark, switchTo }) => {
    delete n1.config?.dispatch?.hosts.n3;
    await switchTo({ to: { id: `kvm:${mark}`, host: 'n1' }, make });
  });
  await expect(restoring).rejects.toThrow('n3 has left the cluster');
  expect(make).not.toHaveBeenCalled();
});
