import { expect, it } from 'vitest';
import { linesByVm, pointsOf } from '../../health/logbook/nights.ts';
import { uuidOf } from '../description.ts';
import { repository, VmwareSite } from '../testing/vmwareSite.ts';

const of = { vm: { uuid: uuidOf('web'), name: 'web' }, repository: 'Main' };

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
      const logbook = await site.order(host, 'logbook.read', { from: '1970-01-01', to: '2100-01-01' });
      const lines = linesByVm(logbook).get(of.vm.uuid) ?? [];
      expect(new Set(pointsOf(lines).keys())).toEqual(new Set([first, second]));
      expect(lines.slice(1)).toMatchObject([
        { kind: 'verify', passed: 1 },
        { kind: 'test-boot', unclear: 1, failed: 1 },
      ]);
    }
  });
});
