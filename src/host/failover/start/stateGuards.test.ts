import { expect, it } from 'vitest';
import { startReplica } from '../../actions/vms/replicaActions.ts';
import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import type { Replicating } from '../../backup/replication/ports.ts';
import { takeFromEsxi } from '../../backup/replication/takeFromEsxi.ts';
import { setBackupSettings } from '../../backup/schedule/settings.ts';
import { signedDefinition } from '../../replicas/definition.ts';
import { replicasRunPath } from '../../replicas/loss.ts';
import { heldReplicas, oldDisks } from '../../replicas/records.ts';
import { vmwareCopyId } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import {
  defineCopy,
  defineWithDisks,
  fakeCluster,
  generationOf,
  record,
  stateOn,
  web,
} from '../../testing/fakeCluster.ts';
import { withHeldReplica } from '../../testing/heldReplica.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { stateOfOrphan } from '../../vmware/acceptLoss.ts';
import { lastPoints } from '../../vmware/failover/toKvm.ts';
import { handOver } from './handOver.ts';
import { previewOldDisks } from './takeOldDisks.ts';

it('a host forces its VM off only for the successor that the record names', async () => {
  const { n1, n3 } = await withHeldReplica();
  defineCopy(n3, 'first', 'running');
  const diskFault = { kind: 'tool-failed', message: 'Its storage has failed.' };
  await writeUntilReboot(
    replicasRunPath(n3.host, 'sending.json'),
    JSON.stringify([{ ...web, peer: 'n1', sent: 0, diskFault }]),
  );
  const handOverTo = (mark: string) => handOver(n3.host, { uuid: web.uuid, mark });
  await expect(handOverTo('next')).rejects.toThrow('names no successor');
  await record(n1, {
    order: { id: 'next', cause: 'failover', host: 'n1', next: generationOf('next', 'n1') },
  });
  await expect(handOverTo('other')).rejects.toThrow('names no successor');
  expect(stateOn(n3)).toBe('running');
  await handOverTo('next');
  expect(stateOn(n3)).toBe('shut-off');
});

it('old disks are not offered while two copies claim to be the VM', async () => {
  const { n1 } = await fakeCluster();
  await record(n1, { current: generationOf('first', 'n3') });
  const state = { id: '0123abcd', definition: '', at: n1.now - 300_000, hasSnapshots: false };
  const sets = [{ disks: [], until: n1.now + 1, isSeed: false, state }];
  await oldDisks.write(n1.host, { format: 1, ...web, sets });
  expect(await previewOldDisks(n1.host, web, state.id)).toMatchObject({ lossS: 300 });
  await record(n1, { rivals: [generationOf('rival', 'n2')] });
  await expect(previewOldDisks(n1.host, web, state.id)).rejects.toThrow('Two copies of web');
});

it('an admin starts a replica only on a host with quorum', async () => {
  const { n1, n3, held } = await withHeldReplica();
  defineWithDisks(n3, web.uuid, ['/web.img']);
  const [vm = expect.unreachable()] = await n3.hypervisor.vms();
  const definition = await signedDefinition(n3.host, vm, await n3.hypervisor.content(web.uuid));
  await heldReplicas.write(n1.host, { ...held, definition });
  defineCopy(n3, 'first');
  n1.backupWork = async () => ({});
  n1.hypervisor.define = async (_uuid, { xml }) => defineCopy(n1, parseDomain(xml).copyMark ?? '');
  const start = async () => {
    const refusal = await startReplica(n1.host, { uuid: web.uuid, acceptedS: 999 }).then(
      () => undefined,
      (error: Error) => error.message,
    );
    return { owner: (await readEntry(n3.host, web))?.current?.copy.host, state: stateOn(n1), refusal };
  };
  n1.engine.quorate = false;
  expect(await start()).toEqual({ owner: 'n3', refusal: expect.stringContaining('no quorum') });
  n1.engine.quorate = true;
  expect(await start()).toEqual({ owner: 'n1', state: 'running' });
});

it('the replica of a VM that no ESXi host has is offered only if it is of the present generation', async () => {
  const { n1, held } = await withHeldReplica();
  const vmware = { host: 'e1', vmx: '[local] web/web.vmx' };
  await heldReplicas.write(n1.host, { ...held, vmware });
  const offeredIn = async (id: string, ancestors: string[] = []) => {
    const copy = { id: vmwareCopyId(vmware.vmx), host: 'e1' };
    await record(n1, { current: { ...generationOf(id, 'e1'), copy }, ancestors });
    return await stateOfOrphan(n1.host, web.uuid);
  };
  expect(await offeredIn(held.generation)).toMatchObject({ kind: 'replica', place: 'n1' });
  expect(await offeredIn('restored', [held.generation])).toBeUndefined();
});

it('the replica of a VM on ESXi is taken only if it is of the one present copy, and its loss is accepted', async () => {
  const { n1, held } = await withHeldReplica();
  const vmware = { host: 'e1', vmx: '[local] web/web.vmx' };
  await heldReplicas.write(n1.host, { ...held, vmware });
  const copy = { id: vmwareCopyId(vmware.vmx), host: 'e1' };
  const take = (allowedS: number) =>
    takeFromEsxi({ host: n1.host } as Replicating, { vm: web.uuid, on: 'n1', fencedAt: 0, allowedS });
  await record(n1, { current: { ...generationOf(held.generation, 'e1'), copy } });
  await expect(take(0)).rejects.toThrow('which no admin has accepted');
  // This replica has no definition, which is read once all guards have passed.
  await expect(take(999)).rejects.toThrow('definition');
  await record(n1, { current: { ...generationOf('restored', 'e1'), copy }, ancestors: [held.generation] });
  await expect(take(999)).rejects.toThrow('no complete replica of its present copy');
  await heldReplicas.write(n1.host, { ...held, vmware, generation: 'restored' });
  await expect(take(999)).rejects.toThrow('definition');
  await record(n1, { rivals: [generationOf('rival', 'n2')] });
  await expect(take(999)).rejects.toThrow('no complete replica of its present copy');
});

it('a failover to KVM takes no restore point that lacks a disk, unless an admin has excluded it', async () => {
  const { n1 } = await fakeCluster();
  const settings = { repositories: [{ name: 'Main', folder: '/backup' }], jobs: [] };
  await setBackupSettings(n1.host, settings, { revision: 0, by: 'admin' });
  const takenIfDiskIs = async (kind: string): Promise<string | undefined> => {
    const point = { name: 'last', at: n1.now, leftOut: [{ target: 'sdb', kind, why: '' }] };
    n1.backupWork = async (name) =>
      name === 'survey' ? { vms: [{ ...web, last: point }] } : { points: [point] };
    return (await lastPoints(n1.host, 'Main', [web.uuid], { isForStart: true })).get(web.uuid)?.name;
  };
  expect(await takenIfDiskIs('excluded')).toBe('last');
  expect(await takenIfDiskIs('unreadable')).toBeUndefined();
});
