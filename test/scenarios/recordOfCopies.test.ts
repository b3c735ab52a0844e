import { afterEach, expect, test, vi } from 'vitest';
import { MinimeError } from '../../src/contract/errors.ts';
import { healNetwork } from '../../src/embedded/breakage.ts';
import { EmbeddedPeers } from '../../src/embedded/ports/embeddedPeers.ts';
import { repository, VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { seal } from '../../src/host/cluster/quorum-disk/signed.ts';
import { withHost } from '../../src/host/cluster/vmware-access/reach.ts';
import { rememberedAutostart } from '../../src/host/copies/rememberedAutostart.ts';
import { leaveAutostartToHypervisor } from '../../src/host/protection/sync/autostart.ts';
import { answerWrite, entryPath, knownCopies } from '../../src/host/store/register/entryFiles.ts';
import { changeEntry, readEntry } from '../../src/host/store/register/register.ts';
import { writeAtomically } from '../../src/host/util/atomicFile.ts';
import { protect } from '../../src/host/vmware/failover/admin.ts';
import { vmcl } from './run/admin.ts';
import { beginRestore, boot, expectDone, kill, power, restore, running, uuid, withWeb } from './run/web.ts';

const web = { uuid, name: 'web' };
afterEach(() => void vi.restoreAllMocks());

const ofCopies = async (site: VmwareSite) =>
  (await site.problems()).filter(({ id }) => /^cop(y|ies)-/.test(id));
const onlyCopy = async (site: VmwareSite) => {
  const found = await ofCopies(site);
  expect(found).toHaveLength(1);
  return found[0]?.copy ?? expect.unreachable();
};

test('hosts that write at the same time lose no change', () =>
  withWeb({}, async (site) => {
    const add = (name: string) =>
      changeEntry(site.host(name), web, (entry) => ({
        ...entry,
        ancestors: [...new Set([...entry.ancestors, name])],
      }));
    await site.outcome(Promise.all(site.members.map(add)));
    expect((await site.outcome(readEntry(site.host(), web)))?.ancestors.toSorted()).toEqual(site.members);
  }));

test('a minority writes nothing, a forged entry is refused, and a damaged one is repaired', () =>
  withWeb({}, async (site) => {
    site.cluster.network.closePort('n2', ['n1']);
    site.cluster.network.closePort('n3', ['n1']);
    await expect(site.outcome(changeEntry(site.host(), web, (entry) => entry))).rejects.toThrow('majority');
    healNetwork(site.cluster);
    const forged = seal('copies', { format: 1, uuid, promised: { epoch: 9, writer: '' } }, Buffer.alloc(32));
    await expect(site.outcome(answerWrite(site.host(), forged))).rejects.toThrow('damaged');
    const written = await site.outcome(changeEntry(site.host(), web, (entry) => entry));
    await site.outcome(entryPath(site.host('n2'), uuid).then((path) => writeAtomically(path, '{')));
    await site.wait(320);
    expect((await site.outcome(knownCopies(site.host('n2')))).get(uuid)).toEqual(written);
    expect(await ofCopies(site)).toEqual([]);
  }));

test('an admin sees an outdated copy, makes it the VM, and removes the other', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    expectDone(await restore(site, 'n1'));
    await boot(site, 'n3');
    const choice = { copy: await onlyCopy(site), what: 'choose', by: 'admin' } as const;
    expect(site.mails.filter((mail) => mail.includes('n3 has an outdated copy of web'))).toHaveLength(1);
    await expect(site.order('n3', 'copies.decide', choice)).rejects.toThrow('runs on n1');
    await power(site, 'n1', 'shut-down');
    const { notes, generation } = await site.order('n3', 'copies.preview', choice);
    expect(notes[0]).toMatch(/loses all .* The copy on n1 becomes outdated/);
    await expect(site.order('n3', 'copies.decide', { ...choice, generation: 'old' })).rejects.toThrow(
      'since you looked',
    );
    await site.order('n3', 'copies.decide', { ...choice, generation });
    await power(site, 'n1', 'start');
    await power(site, 'n3', 'start');
    expect(running(site)).toEqual([{ host: 'n3', data: [1, 2] }]);
    await expect(site.order('n3', 'copies.decide', { ...choice, what: 'discard' })).rejects.toThrow(
      'does not report this copy',
    );
    await site.wait(30);
    await site.order('n1', 'copies.decide', { copy: await onlyCopy(site), what: 'discard', by: 'admin' });
    await site.wait(30);
    expect(site.copies('web').map(({ definedOn }) => definedOn)).toEqual([['n3'], []]);
    expect(await ofCopies(site)).toEqual([]);
  }));

test('a host that returns behind a firewall learns through the engine that it has missed a restore', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    expectDone(await restore(site, 'n1', 'no'));
    for (const host of ['n1', 'n2']) site.cluster.network.closePort(host, ['n3']);
    await boot(site, 'n3');
    await site.wait(120);
    expect(site.starts).toEqual([]);
  }));

test('a copy that libvirt has started is an error, loses its autostart, and keeps the VM from starting', () =>
  withWeb({ local: true }, async (site) => {
    await site.outcome(leaveAutostartToHypervisor(site.host('n3'), 'web', true));
    await site.wait(150);
    await kill(site, 'n3');
    expectDone(await restore(site, 'n1', 'no'));
    await boot(site, 'n3');
    await power(site, 'n1', 'start');
    await site.wait(400);
    expect(await ofCopies(site)).toMatchObject([{ id: 'copy-outdated-runs', severity: 'error' }]);
    expect(site.copies('web')).toMatchObject([
      { runsOn: ['n3'], autostartOn: [] },
      { runsOn: [], definedOn: ['n1'] },
    ]);
  }));

test('a restore holds its VM against another, and one that waited does not roll the first back', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    const first = await beginRestore(site, 'n1');
    const second = await beginRestore(site, 'n1');
    await site.wait(5);
    expect((await restore(site, 'n2')).error?.message).toBe('A restore of web is in progress on n1.');
    expectDone(await site.task('n1', first));
    expect((await site.task('n1', second)).error?.message).toContain('has come to this host since');
    expect(site.starts).toHaveLength(1);
  }));

test('a VM is rolled back and fails over while the other hosts have a release without the record', () =>
  withWeb({}, async (site) => {
    const real = Reflect.get(EmbeddedPeers.prototype, 'call');
    const older = vi.spyOn(EmbeddedPeers.prototype, 'call').mockImplementation(function (
      this: EmbeddedPeers,
      ...call
    ) {
      const isUnknown = call[0] !== 'n3' && call[1].startsWith('copies.');
      return isUnknown
        ? Promise.reject(new MinimeError({ kind: 'unsupported', message: 'unknown' }))
        : real.apply(this, call);
    });
    expectDone(await restore(site, 'n3'));
    older.mockRestore();
    await kill(site, 'n3');
    await boot(site, 'n3');
    expect(running(site)).toMatchObject([{ data: [1] }]);
    expect(await ofCopies(site)).toEqual([]);
  }));

test('a restore hands on the autostart that Minime has taken from a VM of VMware', () =>
  VmwareSite.run(
    {
      linux: {},
      vms: [{ name: 'web', host: 'e1', autostart: true }],
      datastores: [
        { name: 'local', hosts: ['e1'] },
        { name: 'local2', hosts: ['e2'] },
      ],
    },
    async (site) => {
      await site.outcome(protect(site.host(), { hosts: ['e1'] }));
      const { point } = await site.backUp('web');
      await site.wait(30);
      site.esxi.cutPower('e1');
      await site.wait(60);
      await site.work('restore', {
        folder: repository,
        vm: uuid,
        point: point.name,
        to: { kind: 'in-place', folder: vmFolder, start: 'when-complete' },
      });
      site.esxi.powerOn('e1', 30_000);
      await site.wait(150);
      expect(site.runsOn('web')).toEqual(['n1']);
      expect([...(await site.outcome(rememberedAutostart(site.host()))).values()]).toEqual(['web']);
      expect(await ofCopies(site)).toMatchObject([
        { id: 'copy-outdated', severity: 'error', copy: { host: 'e1' } },
      ]);
    },
  ));

test('of two hosts that each restored the VM alone, neither starts it until an admin chooses', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    await site.outcome(site.membership.remove('n3'));
    await kill(site, 'n2');
    expectDone(await restore(site, 'n1', 'no'));
    await kill(site, 'n1');
    await boot(site, 'n2');
    await site.order('n2', 'fence.confirm', { target: 'n1' });
    await site.wait(60);
    expectDone(await restore(site, 'n2', 'no'));
    await boot(site, 'n1');
    const found = await ofCopies(site);
    expect(found.map(({ id, host }) => `${id} ${host}`)).toEqual(['copy-disputed n1', 'copy-disputed n2']);
    for (const host of site.members) await power(site, host, 'start');
    expect(running(site)).toEqual([]);
    expect(await vmcl(site, 'n2', 'copies choose web --host n2 --yes')).toMatch(/^0/);
    for (const host of site.members) await power(site, host, 'start');
    expect(site.runsOn('web')).toEqual(['n2']);
  }));

test('a VM on ESXi is started and backed up beside its outdated copy', () =>
  VmwareSite.run({ vms: [{ name: 'web', host: 'e1' }] }, async (site) => {
    const { point } = await site.backUp('web');
    const old = site.esxi.state('e1').vms[0]?.vmx ?? '';
    site.esxi.cutPower('e1');
    await site.wait(60);
    const to = { kind: 'vmware', host: 'e2', datastore: 'shared' } as const;
    await site.work('restore', { folder: repository, vm: uuid, point: point.name, to });
    await site.outcome(withHost(site.host(), 'e2', ({ vmware }) => vmware.register(old)));
    await site.wait(30);
    expect(await site.order('n1', 'vmware.act', { host: 'e2', uuids: [uuid], action: 'start' })).toEqual({
      results: [{ uuid }],
    });
    expect(site.esxi.state('e2').vms.map(({ vmx, power: is }) => [vmx === old, is])).toEqual([
      [false, 'on'],
      [true, 'off'],
    ]);
    site.write('web');
    await site.backUp('web');
    expect(site.points('web').at(-1)?.data).toEqual(running(site)[0]?.data);
  }));
