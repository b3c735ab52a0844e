import { readdir, rm } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { uuidOf } from './description.ts';
import { repository, VmwareSite } from './testing/vmwareSite.ts';
import { localFolder } from './world/sharedStorage.ts';

const uuid = uuidOf('web');
const ofWeb = { vm: { uuid, name: 'web' }, repository: 'Main' };

const withWeb = (web: { local?: boolean }, work: (site: VmwareSite) => Promise<void>): Promise<void> =>
  VmwareSite.run(
    { hosts: [], linux: { vms: [{ name: 'web', host: 'n1', ...web }] }, timing: { diskCopyMs: 40_000 } },
    work,
  );

/** The restore point has the number 1, and the disk also 2. Resolves with the ID of the task. */
async function rollBack(site: VmwareSite, start: 'no' | 'at-once'): Promise<string> {
  site.write('web');
  const { point } = await site.backUp('web');
  site.write('web');
  return await site.ask('n1', {
    kind: 'restore',
    ...ofWeb,
    point: point.name,
    to: { kind: 'in-place', start },
  });
}

test('a restored disk is a copy with its own data, and its lock does not keep the original from starting', () =>
  withWeb({}, async (site) => {
    const original = await site.host().hypervisor.content(uuid);
    expect(await site.task('n1', await rollBack(site, 'no'))).toMatchObject({ state: 'done' });
    const { hypervisor } = site.host('n2');
    await hypervisor.define(uuid, original);
    await site.outcome(hypervisor.start(uuid));
    site.write('web');
    expect(site.copies('web')).toMatchObject([
      { runsOn: ['n2'], data: [1, 2, 3] },
      { runsOn: ['n1'], data: [1, 4] },
    ]);
    expect(site.points('web')).toMatchObject([{ data: [1] }]);
    expect(site.starts.at(-1)).toMatchObject({ host: 'n2', data: [1, 2], alsoRunsOn: ['n1'] });
    expect(site.cluster.guests.doubleStarts).toHaveLength(1);
  }));

test('a local disk is on no other host', () =>
  withWeb({ local: true }, async (site) => {
    await expect(site.order('n1', 'vm.migrate', { uuid, to: 'n2' })).rejects.toThrow('web');
    const { hypervisor } = site.host('n2');
    await hypervisor.define(uuid, await site.host().hypervisor.content(uuid));
    await expect(hypervisor.start(uuid)).rejects.toMatchObject({
      info: { cause: expect.stringContaining('No such file') },
    });
    expect(site.copies('web')).toMatchObject([{ disk: `n1:${localFolder}/web.qcow2`, runsOn: ['n1'] }]);
  }));

test('a VM that is started at once needs its restore point until its disk is copied', () =>
  withWeb({}, async (site) => {
    await rollBack(site, 'at-once');
    await site.wait(20);
    expect(site.copies('web')[1]).toMatchObject({
      runsOn: ['n1'],
      data: [1],
      fromPoint: site.points('web')[0]?.name,
    });
    const { hypervisor } = site.host();
    const needing = await hypervisor.content(uuid);
    await site.wait(120);
    expect(await readdir(site.cluster.at(`${repository}/.in-use`))).toEqual([]);
    await rm(site.cluster.at(`${repository}/${uuid}`), { recursive: true });
    await hypervisor.destroy(uuid);
    await site.outcome(hypervisor.start(uuid));
    await hypervisor.destroy(uuid);
    await hypervisor.define(uuid, needing);
    await expect(hypervisor.start(uuid)).rejects.toThrow('export not available');
  }));

test('a migration ends a backup', () =>
  withWeb({}, async (site) => {
    const backup = site.host().backupWork.do('back-up', { folder: repository, vm: uuid, limit: 0 });
    backup.catch(() => undefined);
    await site.wait(10);
    await site.order('n1', 'vm.migrate', { uuid, to: 'n2' });
    await expect(site.outcome(backup)).rejects.toMatchObject({ kind: 'busy' });
    expect(site.points('web')).toEqual([]);
  }));

test('a backup that is cancelled leaves the changes since the last restore point known', () =>
  withWeb({}, async (site) => {
    await site.backUp('web');
    site.write('web');
    const id = await site.ask('n1', { kind: 'back-up', ...ofWeb });
    await site.wait(5);
    await site.order('n1', 'backup.cancel', { id });
    expect(await site.task('n1', id)).toMatchObject({ state: 'cancelled' });
    await site.backUp('web');
    const { points } = await site.order('n1', 'backup.points', { folder: repository, vm: uuid });
    expect(points.map(({ disks }) => disks[0]?.readAll === undefined)).toEqual([false, true]);
    expect(site.points('web')).toMatchObject([{ data: [] }, { data: [1] }]);
  }));

test.each([
  ['host', [expect.stringMatching(/\.partial$/), 'web.qcow2']],
  ['agent', ['web.qcow2']],
])('a restore ends with its %s, and cleans up only if the host lives', (what, files) =>
  withWeb({ local: true }, async (site) => {
    const { cluster } = site;
    await rollBack(site, 'no');
    await site.wait(10);
    const { boot } = cluster.host('n1');
    if (what === 'agent' && boot !== undefined) cluster.agents.mask(boot);
    else cluster.kill('n1');
    await site.wait(60);
    expect((await readdir(cluster.at(localFolder, 'n1'))).sort()).toEqual(files);
  }),
);

test('a definition loses the alias of its machine type, and keeps its metadata through a migration and a failover', () =>
  withWeb({}, async (site) => {
    const { hypervisor } = site.host();
    const metadata = '<metadata><a:note xmlns:a="urn:a">kept</a:note></metadata>';
    const { xml } = await hypervisor.content(uuid);
    await hypervisor.destroy(uuid);
    await hypervisor.define(uuid, {
      xml: xml.replace('pc-q35-7.2', 'q35').replace('<os>', `${metadata}<os>`),
      tpm: [],
    });
    await site.outcome(hypervisor.start(uuid));
    await site.wait(10);
    await site.order('n1', 'vm.migrate', { uuid, to: 'n2' });
    site.cluster.kill('n2');
    await site.wait(60);
    const [host = 'none'] = site.runsOn('web');
    expect((await site.host(host).hypervisor.content(uuid)).xml).toBe(xml.replace('<os>', `${metadata}<os>`));
  }));

test('the data of a VM of ESXi is in its restore points', () =>
  VmwareSite.run({ vms: [{ name: 'web', host: 'e1', autostart: true }], linux: {} }, async (site) => {
    site.write('web');
    await site.backUp('web');
    site.write('web');
    await site.backUp('web');
    expect(site.points('web')).toMatchObject([{ data: [1] }, { data: [1, 2] }]);
    expect(site.copies('web')).toMatchObject([
      { platform: 'esxi', autostartOn: ['e1'], runsOn: ['e1'], data: [1, 2] },
    ]);
    expect(site.starts).toMatchObject([{ host: 'e1', alsoRunsOn: [] }]);
  }));
