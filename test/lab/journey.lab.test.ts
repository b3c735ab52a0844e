import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { runBackupTask } from '../support/backupTasks.ts';
import { buildProduct, type OpenLab, openBareLab } from '../support/openLab.ts';
import { overdueOnce } from '../support/schedule.ts';
import { compareWithEmbedded } from './failover/course.ts';
import { Site } from './failover/site.ts';
import { hostLogs } from './hostLogs.ts';
import { sharedMountPoint } from './names.ts';
import { bootsOf } from './runningGuests.ts';

const folder = `${sharedMountPoint}/backup`;
const repository = 'Main';

/** What an admin does in the first hour, through the console core. `test:all` runs no other test on real hosts. */
describe('three stock hosts', () => {
  let opened: OpenLab;
  let site: Site;
  /** Where db runs after the failover. */
  let newHost: string;
  const db = () => ({ vm: { uuid: site.uuid('db'), name: 'db' }, repository });
  const points = async () => {
    const where = { clusterId: site.clusterId, node: 'n2', folder, vm: site.uuid('db') };
    return (await site.console.call('backups.points', where)).points;
  };
  const lastTick = async (vm: string) => (await site.lab.guests.records(vm)).length;

  beforeAll(async () => {
    buildProduct();
    opened = await openBareLab({ name: process.env.MINIME_LAB ?? 'journey', hosts: 3 });
  });
  afterAll(async () => {
    await site?.mailbox.close();
    await opened?.console_.close();
    await opened?.lab.down();
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(await hostLogs(opened.lab, task.result.startTime ?? 0));
  });

  test("are deployed with the wizard's defaults, and verified", async () => {
    const { steps } = await opened.console_.deploy();
    const checks = steps.filter(({ id }) => id.startsWith('verify/'));
    expect(new Set(checks.map(({ state }) => state))).toEqual(new Set(['done']));
  });

  test('run VMs, whose QEMU is not root', async () => {
    site = await Site.open(opened);
    await site.setPolicy();
    await site.untilQuiet();
    expect(await site.expectExactlyOnce()).toMatchObject({ db: 'n1', wiki: 'n2', files: 'n3' });
    const user = await site.lab.exec('n1', [
      'sh',
      '-c',
      'stat -c %U /proc/"$(cat /run/libvirt/qemu/db.pid)"',
    ]);
    expect(user.trim()).toBe('libvirt-qemu');
  });

  test('back up a running VM, first whole and then its changes', async () => {
    const { clusterId, console: console_ } = site;
    await console_.call('backups.look', { clusterId, folder, make: true });
    const job = {
      name: 'Databases',
      repository,
      limit: 0,
      verify: 'blocks' as const,
      vms: { kind: 'named' as const, pattern: 'db' },
      schedule: overdueOnce(),
      retention: { last: 5, days: 0, weeks: 0, months: 0, years: 0 },
    };
    const settings = { repositories: [{ name: repository, folder }], jobs: [job] };
    await console_.call('backups.set', { clusterId, settings, revision: 0 });
    await site.until('the job has made a restore point', ({ hosts }) =>
      hosts.some(({ sections }) => sections.backups?.vms.some(({ last }) => last !== undefined)),
    );
    await runBackupTask(console_, 'n1', { kind: 'back-up', ...db() });
    expect((await points()).map(({ disks }) => disks[0]?.readAll)).toEqual([expect.any(String), undefined]);
  });

  test('each tell a monitor of all VMs that the job leaves out', async () => {
    const { stdout } = await site.lab.run('n3', ['vmcl', 'check', '-v']);
    expect(stdout).toMatch(/^MINIME WARNING/);
    expect(stdout).toMatch(/^warning: files, .*web, wiki: in no backup job/m);
    expect(stdout).not.toContain('qemu:///system');
  });

  test('restart the VMs of a host that loses its power, each exactly once', async () => {
    site.begin();
    await site.lab.kill('n1');
    const record = await site.ended('failover', ['n1']);
    const where = await site.expectExactlyOnce();
    for (const vm of ['db', 'web', 'mail'] as const) {
      expect(site.vmIn(record, vm)).toMatchObject({ outcome: 'running', host: where[vm], handedOver: true });
      expect(await bootsOf(site.lab, vm)).toHaveLength(2);
    }
    newHost = where['db'] ?? '';
  });

  test('continue the chain of restore points on the new host, and restore the VM from it', async () => {
    const before = await lastTick('db');
    await runBackupTask(site.console, newHost, { kind: 'back-up', ...db() });
    const all = await points();
    expect(all.map(({ host }) => host)).toEqual(['n1', 'n1', newHost]);

    const to = { kind: 'new-vm', name: 'copy', start: 'no' } as const;
    await runBackupTask(site.console, newHost, { kind: 'restore', ...db(), point: all[2]?.name ?? '', to });
    const restored = await site.lab.guests.records('copy-vda');
    expect(restored.length).toBeGreaterThanOrEqual(before);
    expect(restored).toEqual((await site.lab.guests.records('db')).slice(0, restored.length));
  });

  test('start nothing twice when the host returns, just like embedded hosts', async () => {
    const before = await site.expectExactlyOnce();
    await site.lab.boot('n1');
    await site.untilQuiet();
    expect(await site.expectExactlyOnce()).toEqual(before);
    const script = 'at 0s kill n1\nat 120s boot n1\nuntil 400s';
    const { real, embedded } = await compareWithEmbedded(site, 'n1', script, { placed: 'elsewhere' });
    expect(real).toEqual(embedded);
  });
});
