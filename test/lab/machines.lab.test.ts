import { execFileSync } from 'node:child_process';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { backUp, testBoot } from './machines/backingUp.ts';
import { boot, checkOtherMounts, deploy, expectWatched, expectWholeMachines } from './machines/deploying.ts';
import { bringBack, cutPower, expectTried, hang, untilProtected } from './machines/failing.ts';
import { expectBoots, expectConfined, hostsRunning, startGuest } from './machines/guest.ts';
import type { HostName } from './machines/hardware.ts';
import { expectNewBeatHeard } from './machines/heartbeat.ts';
import { ensureMachineImage } from './machines/image.ts';
import { type Machines, makeMachines } from './machines/machines.ts';
import { passSelfTest } from './machines/selfTest.ts';
import { Site } from './machines/site.ts';
import { slowMotion } from './machines/slowMotion.ts';

/** What containers cannot show: Debian's own kernel, AppArmor, NFS and a watchdog. Each test builds on the one before. */

let machines: Machines;
let site: Site;
const cleanUp: (() => Promise<void>)[] = [];

beforeAll(async () => {
  if (process.env.FAKETIME !== slowMotion.FAKETIME)
    throw new Error('These tests need slow motion. Run: npm run test:full -- machines');
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  machines = await makeMachines(await ensureMachineImage());
  cleanUp.push(() => machines.remove());
  await boot(machines);
  site = await Site.open(machines);
  cleanUp.push(() => site.console.close());
  await site.logIn();
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await machines.logs());
});

afterAll(async () => {
  await Promise.all(cleanUp.map((step) => step()));
});

async function expectRunsOnce(host: HostName, boots: number): Promise<void> {
  await expectBoots(machines, boots);
  expect(await hostsRunning(machines)).toEqual([host]);
  await expectConfined(machines, host);
}

test('the check tries the locks of NFS 4.2 and NFS 3, and names root_squash', async () => {
  await expectWholeMachines(machines);
  const about = await checkOtherMounts(site);
  expect
    .soft(about('/srv/vms'))
    .toContain('storage-lease: If n1 fails, its VMs in /srv/vms can start elsewhere after 45 s.');
  expect.soft(about('/srv/old')).toContain('storage-locks-not-seen');
  expect.soft(about('/srv/squashed')).toContain('add no_root_squash');
});

test('hosts with AppArmor and NFS are deployed, and SBD feeds their watchdogs', async () => {
  await deploy(site);
  await expectWatched(machines);
});

test('a host hears a new heartbeat at once, although its NFS client has found the file missing', async () => {
  await expectNewBeatHeard(site);
});

test('a confined VM on NFS is protected, and starts in a trial on the other host', async () => {
  await startGuest(machines, 'n1');
  await expectRunsOnce('n1', 1);
  await untilProtected(site, 'n1');
  await expectTried(site, 'n2');
});

test('it is backed up to NFS while it runs, and the restore point boots', async () => {
  await backUp(site, 'n1');
  await testBoot(site, 'n1');
  await expectRunsOnce('n1', 1);
});

test('a host passes its self-test under AppArmor', async () => {
  expect((await passSelfTest(site, 'n2')).system.AppArmor).toBe('on');
});

test('after a power cut it runs on the other host, and only there when its host is back', async () => {
  await cutPower(site, 'n1', 'n2');
  await expectRunsOnce('n2', 2);
  await bringBack(site, 'n1');
  await expectRunsOnce('n2', 2);
});

test('a host that hangs is reset by its watchdog before the VM starts on the other', async () => {
  await untilProtected(site, 'n2');
  await hang(site, 'n2', 'n1');
  await expectRunsOnce('n1', 3);
});
