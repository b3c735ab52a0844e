import { expect, it } from 'vitest';
import { linesByVm, pointsOf } from '../../health/logbook/nights.ts';
import { uuidOf } from '../description.ts';
import { repository, VmwareSite } from '../testing/vmwareSite.ts';

const of = { vm: { uuid: uuidOf('web'), name: 'web' }, repository: 'Main' };
const always = { from: '1970-01-01', to: '2100-01-01' };

it('has the backups and checks of a host on the others, after its death and the deletion of a point', async () => {
  await VmwareSite.run({ hosts: [], linux: { vms: [{ name: 'web', host: 'n1' }] } }, async (site) => {
    const finish = async (request) =>
      (await site.task('n1', await site.ask('n1', { ...of, ...request }))).state;
    site.write('web');
    for (const kind of ['back-up', 'back-up', 'verify']) expect(await finish({ kind })).toBe('done');
    const [first, second] = site.points('web').map(({ name }) => name);
    expect(await finish({ kind: 'test-boot', point: second })).toBe('done');
    await site.order('n1', 'backup.delete', { folder: repository, vm: of.vm.uuid, point: first });
    expect(await finish({ kind: 'test-boot', point: first })).toBe('failed');
    await site.wait(5);
    site.cluster.kill('n1');
    for (const host of ['n2', 'n3']) {
      const logbook = await site.order(host, 'logbook.read', always);
      const lines = linesByVm(logbook).get(of.vm.uuid) ?? [];
      expect(new Set(pointsOf(lines).keys())).toEqual(new Set([first, second]));
      expect(lines.slice(1)).toMatchObject([
        { kind: 'verify', passed: 1 },
        { kind: 'test-boot', unclear: 1, failed: 1 },
      ]);
    }
  });
});

async function backUpOn(site, host) {
  site.write('web');
  expect((await site.task(host, await site.ask(host, { ...of, kind: 'back-up' }))).state).toBe('done');
  await site.wait(5);
}

async function expectAllPointsOn(site, host, count) {
  const lines = linesByVm(await site.order(host, 'logbook.read', always)).get(of.vm.uuid) ?? [];
  const names = site.points('web').map(({ name }) => name);
  expect(names).toHaveLength(count);
  expect(new Set(pointsOf(lines).keys())).toEqual(new Set(names));
}

it.each([
  ['on a single host', { hosts: [], linux: { single: true, vms: [{ name: 'web', host: 'n1' }] } }],
  ['on ESXi', { linux: { hosts: ['n1'], single: true }, vms: [{ name: 'web', host: 'e1' }] }],
])('has the backups of a VM %s', (_where, description) =>
  VmwareSite.run(description, async (site) => {
    await backUpOn(site, 'n1');
    await expectAllPointsOn(site, 'n1', 1);
  }),
);

it('has the backups of a VM from before and after its migration, each once', () =>
  VmwareSite.run({ hosts: [], linux: { vms: [{ name: 'web', host: 'n1' }] } }, async (site) => {
    await backUpOn(site, 'n1');
    await site.order('n1', 'vm.migrate', { uuid: of.vm.uuid, to: 'n2' });
    await site.wait(10);
    await backUpOn(site, 'n2');
    await expectAllPointsOn(site, 'n3', 2);
  }));
