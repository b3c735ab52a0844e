import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { setFlag } from '../../cluster/run-files/flags.ts';
import { keepResult } from '../../cluster/run-files/selfTest.ts';
import { type SelfTests, testVmOf } from '../../ports/selfTests.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { readSelfTest } from './calls.ts';
import { resultOf } from './report.ts';
import { SelfTestSchedule } from './schedule.ts';

async function open(outcome: 'passed' | 'failed', isAutomatic = true) {
  const folder = await mkdtemp(join(tmpdir(), 'minime-self-test-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const fake = new FakeHost(folder);
  const { host } = fake;
  host.clock.elapsed = () => fake.now;
  await mkdir(host.paths.state);
  await setFlag(host, 'rejoined');
  const world = { runs: 0, fingerprint: 'a', vms: [] as Awaited<ReturnType<SelfTests['present']>> };
  host.selfTests = {
    isAutomatic,
    fingerprint: async () => world.fingerprint,
    run: async () => {
      world.runs++;
      const steps = [{ step: 'backup', outcome, milliseconds: 1, cause: 'n1 is full.' }];
      await keepResult(host, await resultOf(host, { fingerprint: world.fingerprint, steps }));
    },
    abilities: async () => ({ machines: [], hasKvm: true }),
    present: async () => world.vms,
    remove: async ({ uuid }) => {
      world.vms = world.vms.filter((vm) => vm.uuid !== uuid);
    },
  };
  const schedule = new SelfTestSchedule(host, host.selfTests);
  /** Looks after each of these pauses, and returns the number of runs until then. */
  const after = async (...minutes: number[]) => {
    const runs = [];
    for (const each of minutes) {
      fake.now += each * 60_000;
      await schedule.look();
      runs.push(world.runs);
    }
    return runs;
  };
  return { fake, host, world, schedule, after };
}

it('tests once, and again when an update has settled', async () => {
  const { world, after } = await open('passed');
  expect(await after(0, 1, 10_000)).toEqual([0, 1, 1]);
  world.fingerprint = 'b';
  expect(await after(0, 1, 10)).toEqual([1, 2, 2]);
});

it('repeats a failed test soon and then every six hours, and shows it even if the system disk takes no file', async () => {
  const { host, after } = await open('failed');
  await rm(host.paths.state, { recursive: true });
  expect(await after(0, 1, 9, 2, 300, 61)).toEqual([0, 1, 1, 2, 2, 3]);
  expect(await readSelfTest(host, 'n1')).toMatchObject({
    problems: [{ id: 'self-test-failed', cause: 'n1 is full.' }],
    selfTest: { report: { steps: [{ cause: 'NAME is full.' }] } },
  });
});

it('keeps a failure until its step passes', async () => {
  const { host } = await open('failed');
  const problems = [];
  for (const outcome of ['failed', 'skipped', 'skipped', 'passed', 'skipped'] as const) {
    const steps = [{ step: 'migration', outcome, milliseconds: 1 }];
    await keepResult(host, await resultOf(host, { fingerprint: 'a', steps }));
    problems.push((await readSelfTest(host, 'n1')).problems.length);
  }
  expect(problems).toEqual([1, 1, 1, 0, 0]);
});

it('begins none on a host that shuts down', async () => {
  const { host, after } = await open('passed');
  await setFlag(host, 'shutting-down');
  expect(await after(0, 1)).toEqual([0, 0]);
});

it('without automatic tests still removes leftovers, but gives the VM of another host time', async () => {
  const { fake, world, after, schedule } = await open('passed', false);
  const present = (node: string) => ({ ...testVmOf(node), since: fake.now });
  world.vms = [present('n1'), present('n2')];
  await after(1);
  expect(world.vms).toMatchObject([testVmOf('n2')]);
  expect(await after(5)).toEqual([0]);
  expect(world.vms).toEqual([]);
  world.vms = [present('n3')];
  await schedule.stop();
  expect(world.vms).toEqual([]);
});
