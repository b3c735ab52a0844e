import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { buildProduct } from '../support/openLab.ts';
import { boot, deployWithWitness, expectWatched } from './machines/deploying.ts';
import type { HostName } from './machines/hardware.ts';
import { ensureMachineImage } from './machines/image.ts';
import { type Machines, makeMachines } from './machines/machines.ts';
import { say, until } from './machines/progress.ts';
import { Site } from './machines/site.ts';
import { slowMotion } from './machines/slowMotion.ts';

/** Two hosts and a witness that rely on their watchdogs alone. Each test builds on the one before. */

let machines: Machines;
let site: Site;

beforeAll(async () => {
  if (process.env.FAKETIME !== slowMotion.FAKETIME)
    throw new Error('These tests need slow motion. Run: npm run test:full -- machines-watchdog');
  buildProduct();
  machines = await makeMachines({
    ...(await ensureMachineImage()),
    kernelOptions: ['fstab=no', 'server=witness'],
  });
  await boot(machines);
  await machines.nas.untilUp('multi-user.target');
  site = await Site.open(machines);
  await site.logIn(['n1', 'n2', 'nas']);
  await deployWithWitness(site);
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await machines.logs());
});

afterAll(() => Promise.all([site?.console.close(), machines?.remove()]));

/** Runs the test from the console, and waits until the host has booted and is in good order again. */
async function testWatchdog(target: HostName) {
  const machine = machines[target];
  const bootId = 'cat /proc/sys/kernel/random/boot_id';
  const before = await machine.shell(bootId);
  const earlierResets = machine.resetCauses.length;
  await machine.disconnect();
  const input = { clusterId: await site.clusterId(), target, confirm: target };
  const { operationId } = await site.console.call('deploy.watchdogTest', input);
  let steps = '';
  const look = async () => {
    const operation = (await site.console.snapshot()).operations.find(({ id }) => id === operationId);
    const now = JSON.stringify(operation?.steps.map(({ state, detail }) => [state, detail]));
    if (now !== steps) say(now);
    steps = now;
    return operation?.endedAt !== undefined && operation;
  };
  const operation = await until(`the test of ${target} has ended`, look, () => steps + machine.console(1));
  say(JSON.stringify([operation.error, operation.findings]));
  expect(await machine.shell(bootId)).not.toBe(before);
  await site.untilHealthy();
  const result = await site.untilHost(
    target,
    `${target} reports its result`,
    ({ cluster }) => cluster?.fencing.watchdog.test,
  );
  // Only the first reset counts. These hosts boot before their fencing has ended, and then Pacemaker has them
  // reset once more, which may happen before the test has its result.
  return { operation, result, resetBy: machine.resetCauses[earlierResets] };
}

test('a watchdog that does nothing fails, and its host comes back in good order', async () => {
  machines.n1.breakWatchdog();
  const { operation, result, resetBy } = await testWatchdog('n1');
  expect.soft(operation.error?.message).toBe('The watchdog of n1 (i6300ESB timer) did not reset it.');
  expect.soft(result).toMatchObject({ outcome: 'no-reset', seconds: 20 });
  expect.soft(resetBy).toBe('software');
  // SBD reboots through the kernel's magic keys, which say so on the console.
  expect.soft(machines.n1.console(Number.POSITIVE_INFINITY)).toContain('sysrq: Resetting');
  await expectWatched(machines);
});

test('a watchdog that works resets its host, and the time is measured', async () => {
  const { operation, result, resetBy } = await testWatchdog('n2');
  expect.soft(operation.error).toBeUndefined();
  expect.soft(result).toMatchObject({ outcome: 'passed', identity: 'i6300ESB timer', limitS: 6 });
  // Its timeout is 5 s, and SBD has fed it within the second before.
  expect.soft(result.seconds).toBeGreaterThan(3);
  expect.soft(machines.n2.watchdogResets).toHaveLength(1);
  expect.soft(resetBy).toBe('watchdog');
});

test('the hosts report the failure, and both results are in the history', async () => {
  const { stdout } = await machines.n2.run('vmcl check --verbose');
  say(stdout);
  expect.soft(stdout).toContain('The watchdog of n1 (i6300ESB timer) did not reset it');
  expect.soft(stdout).not.toContain('Not every watchdog has been tested');
  const events = await site.untilHost('n2', 'n2 reports its history', ({ history }) => history?.events);
  const texts = events.map(({ text }) => text).join('\n');
  expect.soft(texts).toMatch(/The watchdog of n2 .* reset it after \d\.\d s/);
  expect.soft(texts).toContain('The watchdog of n1 (i6300ESB timer) did not reset it.');
});
