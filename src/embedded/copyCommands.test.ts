import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { exitCodes } from '../host/api/cli/exitCodes.ts';
import { runVmcl } from '../host/api/cli/run.ts';
import { statusText } from '../host/api/cli/statusText.ts';
import { vmsOfSelf } from '../host/api/monitoring/observed.ts';
import { withHost } from '../host/cluster/vmware-access/reach.ts';
import { uuidOf } from './description.ts';
import { VmwareSite, vmFolder } from './testing/vmwareSite.ts';

const vm = { uuid: uuidOf('web'), name: 'web' };

/** The exit code, and what `vmcl copies …` printed. */
async function copies(site: VmwareSite, host: string, words: string): Promise<[number, string]> {
  const output = new PassThrough();
  const terminal = { input: Readable.from([]), output, error: output };
  let code = -1;
  await site.outcome(
    runVmcl(site.host(host), ['copies', ...words.split(' ')], terminal, (exit) => void (code = exit)),
  );
  output.end();
  return [code, await text(output)];
}

const says = (code: keyof typeof exitCodes, part: string): unknown[] => [
  exitCodes[code],
  expect.stringContaining(part),
];

test('an outdated copy on KVM is listed, not counted, stopped, chosen and removed', () =>
  VmwareSite.run({ hosts: [], linux: { vms: [{ name: 'web', host: 'n1', local: true }] } }, async (site) => {
    expect(await copies(site, 'n1', 'list')).toEqual(says('done', 'No VM has an entry'));
    const { point } = await site.backUp('web');
    site.cluster.kill('n1');
    await site.wait(90);
    const to = { kind: 'in-place', folder: vmFolder, start: 'when-complete' } as const;
    await site.task(
      'n2',
      await site.ask('n2', { kind: 'restore', vm, repository: 'Main', point: point.name, to }),
    );
    expect(await copies(site, 'n2', 'list')).toEqual(says('done', 'No answer from n1'));
    expect(await copies(site, 'n2', 'choose web --host n1')).toEqual(says('notFound', 'It is off'));
    site.cluster.powerOn('n1');
    await site.wait(90);
    const listed = [
      { host: 'n1', standing: 'outdated', power: 'off', outdatedAt: expect.any(Number) },
      { host: 'n2', standing: 'current', power: 'on' },
    ];
    expect(JSON.parse((await copies(site, 'n3', 'list --json'))[1])).toMatchObject({
      vms: [{ ...vm, copies: listed }],
    });

    await site.outcome(site.host().hypervisor.start(vm.uuid));
    const status = await site.order('n1', 'status', {});
    expect(status.sections.vms?.vms).toMatchObject([{ state: 'running', copy: { standing: 'outdated' } }]);
    expect(vmsOfSelf(await site.health())).toEqual([]);
    expect(statusText(await site.health())).toContain('0 VMs, 0 running');
    const stop = { copy: { ...vm, id: 'kvm:', host: 'n1' }, action: 'shut-down' } as const;
    await expect(site.order('n2', 'copies.stop', stop)).rejects.toMatchObject({ kind: 'not-found' });
    await site.order('n1', 'copies.stop', stop);
    await site.wait(30);
    expect(site.runsOn('web')).toEqual(['n2']);

    expect(await copies(site, 'n1', 'choose db --host n1')).toEqual(says('notFound', 'has no VM db'));
    expect(await copies(site, 'n2', 'choose web --host n1')).toEqual(
      says('refused', 'Run this command there'),
    );
    expect(await copies(site, 'n1', 'choose web --host n1 --yes')).toEqual(says('refused', 'runs on n2'));
    await site.order('n2', 'vm.power', { uuids: [vm.uuid], action: 'force-off' });
    expect(await copies(site, 'n1', 'choose web --host n1')).toEqual(says('done', 'web loses all'));
    expect(await copies(site, 'n2', 'remove web --host n2 --yes')).toEqual(says('refused', 'is the VM'));
    expect(await copies(site, 'n1', `choose ${vm.uuid} --host n1 --yes`)).toEqual(
      says('done', 'is the VM now'),
    );
    await expect(site.order('n1', 'copies.stop', stop)).rejects.toThrow('nothing was stopped');
    expect(await copies(site, 'n2', 'remove web --host n2')).toEqual(says('done', 'Nothing was changed'));
    expect(await copies(site, 'n2', 'remove web --host n2 --yes')).toEqual(says('done', 'was removed'));
    expect(site.copies('web').flatMap(({ definedOn }) => definedOn)).toEqual(['n1']);
  }));

test('of two copies on one ESXi host, only the one that is named is stopped and removed', () =>
  VmwareSite.run({ linux: {}, vms: [{ name: 'web', host: 'e1' }] }, async (site) => {
    const { point } = await site.backUp('web');
    const {
      vms: [old],
      datastores,
    } = site.esxi.state('e1');
    if (old === undefined) throw new Error('e1 has no VM');
    await site.outcome(
      withHost(site.host(), 'e1', async ({ vmware }) => {
        await vmware.powerOff(old.id);
        await site.host().clock.sleep(10_000);
        await vmware.unregister(old.id);
      }),
    );
    const to = { kind: 'vmware', host: 'e1', datastore: datastores[0]?.id ?? '' } as const;
    const task = await site.ask('n1', { kind: 'restore', vm, repository: 'Main', point: point.name, to });
    expect(await site.task('n1', task)).toMatchObject({ state: 'done' });
    await site.order('n1', 'vmware.act', { host: 'e1', uuids: [vm.uuid], action: 'start' });
    await site.outcome(
      withHost(site.host(), 'e1', async ({ vmware }) => vmware.start(await vmware.register(old.vmx))),
    );
    await site.wait(30);
    const shown = (await site.section()).keeper?.hosts[0]?.state?.vms ?? [];
    expect(shown.filter(({ copy }) => copy?.standing === 'outdated')).toMatchObject([
      { vmx: old.vmx, power: 'on' },
    ]);

    const id = `vmware:${old.vmx}`;
    await site.order('n1', 'copies.stop', { copy: { ...vm, id, host: 'e1' }, action: 'force-off' });
    await site.wait(10);
    expect(await copies(site, 'n1', 'remove web --host e1 --yes')).toEqual(says('usage', 'Add --copy'));
    expect(await copies(site, 'n1', `remove web --host e1 --copy ${id} --yes`)).toEqual(
      says('done', 'was removed'),
    );
    expect(site.esxi.state('e1').vms).toMatchObject([
      { vmx: expect.not.stringContaining(old.vmx), power: 'on' },
    ]);
  }));
