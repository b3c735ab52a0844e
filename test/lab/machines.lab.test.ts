import { execFileSync } from 'node:child_process';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { expectBoots, expectConfined, hostsRunning, recordsOf, startGuest, vm } from './machines/guest.ts';
import { poisonPill } from './machines/hardware.ts';
import { boot, copyProgram, expectWholeMachine, vmclBackup } from './machines/host.ts';
import { ensureMachineImage } from './machines/image.ts';
import { type Machines, makeMachines } from './machines/machines.ts';
import { until } from './machines/progress.ts';

/** What containers cannot show: Debian's own kernel, AppArmor, NFS and a watchdog. Each test builds on the one before. */

const repository = '/srv/backup';
let machines: Machines;
let remove: (() => Promise<void>) | undefined;

beforeAll(async () => {
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  machines = await makeMachines(await ensureMachineImage());
  remove = () => machines.remove();
  await boot(machines, ['n1']);
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await machines.logs());
});

afterAll(async () => {
  await remove?.();
});

async function expectRunsOnce(): Promise<void> {
  await expectBoots(machines, 1);
  expect(await hostsRunning(machines)).toEqual(['n1']);
  await expectConfined(machines, 'n1');
}

test('a VM runs from NFS, confined by an enforcing AppArmor profile', async () => {
  await expectWholeMachine(machines.n1);
  await startGuest(machines, 'n1');
  expect(await machines.n1.shell(`virsh domblklist ${vm.name}`)).toContain('/srv/vms/');
  await expectRunsOnce();
});

test('it is backed up to NFS while it runs, and the restore point boots', async () => {
  const { n1 } = machines;
  await copyProgram(n1);
  await vmclBackup(n1, `init ${repository}`);
  const point: unknown = JSON.parse(await vmclBackup(n1, `run ${vm.name} -r ${repository} --json`));
  expect(point).toMatchObject({ vm, consistency: 'crash' });
  const report: unknown = JSON.parse(await vmclBackup(n1, `test-boot ${vm.name} -r ${repository} --json`));
  expect(report).toMatchObject({ outcome: 'booted' });
  expect(await n1.shell('virsh list --all --name')).toBe(vm.name);
  await expectRunsOnce();
});

test('the watchdog resets a host whose SBD is frozen, while its VM still writes', async () => {
  const { n1 } = machines;
  const sbd = `sbd -d ${poisonPill.device}`;
  await n1.shell(`${sbd} -1 20 -4 40 create && ${sbd} -w /dev/watchdog watch </dev/null >/dev/null 2>&1`);
  expect(await n1.shell('cd /sys/class/watchdog/watchdog0 && cat state timeout')).toBe('active\n20');
  expect(n1.watchdogResets).toEqual([]);
  await n1.shell('kill -STOP $(pgrep --exact sbd)');
  const written = (await recordsOf(machines)).length;
  await until('the watchdog has reset n1', () => n1.watchdogResets.length > 0);
  expect((await recordsOf(machines)).length).toBeGreaterThan(written);
});
