import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { waitUntil } from '../support/progress.ts';
import { must, run } from './command.ts';
import { Lab } from './lab.ts';
import { groupProcesses, readIfThere } from './machine/cgroups.ts';
import { machineName } from './names.ts';

const name = 'locks';
const vm = 'web "7"';
const refusal = 'Failed to get "write" lock';
let lab: Lab;

beforeAll(async () => {
  lab = await Lab.fresh({ name, hosts: 2 });
  for (const host of ['n1', 'n2']) await lab.addVm(host, { name: vm });
});

afterAll(async () => {
  await Lab.down(name);
});

beforeEach(async () => {
  await lab.boot('n1');
  for (const host of ['n1', 'n2']) await lab.run(host, ['virsh', 'destroy', vm]);
  await lab.startVm('n1', vm);
});

/** `started`, or what libvirt says against it. */
async function startOnN2(): Promise<string> {
  const { exitCode, stderr } = await lab.run('n2', ['virsh', '--quiet', 'start', vm]);
  return exitCode === 0 ? 'started' : stderr;
}

const isLocked = async (): Promise<boolean> =>
  (await run(['qemu-img', 'info', join(lab.sharedDirectory, `${vm}.qcow2`)])).stderr.includes('lock');

test('by default, the lock on an image ends with the power of its host', async () => {
  expect(await startOnN2()).toContain(refusal);
  await lab.kill('n1');
  expect(await startOnN2()).toBe('started');
});

test('it can stay for a given time', async () => {
  const seconds = 15;
  const before = Date.now();
  await lab.cutPower(['n1'], { keepLocks: seconds });
  await waitUntil('the lock has ended', async () => !(await isLocked()));
  expect(Date.now() - before).toBeGreaterThanOrEqual(seconds * 1000);
  expect(await startOnN2()).toBe('started');
});

test('it can stay until the host boots, and is not free for a moment', async () => {
  await lab.setKeepLocks('boot');
  const cut = { isOver: false };
  const killed = lab.kill('n1').finally(() => {
    cut.isOver = true;
  });
  const seen = new Set<boolean>();
  while (!cut.isOver) seen.add(await isLocked());
  await killed;
  expect([...seen]).toEqual([true]);
  expect(await startOnN2()).toContain(refusal);
  await lab.kill('n1');
  expect(await startOnN2()).toContain(refusal);
  await lab.boot('n1');
  expect(await startOnN2()).toBe('started');
});

test('a time that makes no sense is refused, and the host stays on', async () => {
  await expect(lab.cutPower(['n1'], { keepLocks: -1 })).rejects.toThrow('Locks cannot be kept for "-1".');
  expect(await lab.guests.list('n1', 'running')).toEqual([vm]);
});

test('the locks outlast the command "kill", and "down" ends their holder', async () => {
  await lab.setKeepLocks(0);
  const cli = ['env', `--chdir=${import.meta.dirname}`, process.execPath, '--import=tsx', 'cli.ts'];
  await must([...cli, 'kill', 'n1', `--lab=${name}`, '--keep-locks=3600']);
  expect(await lab.isPowered('n1')).toBe(false);
  expect(await startOnN2()).toContain(refusal);
  const holders = await groupProcesses(machineName(name, 'n1-locks'));
  const command = async (): Promise<string> => (await readIfThere(`/proc/${holders[0]}/cmdline`)) ?? '';
  expect(holders).toHaveLength(1);
  expect(await command()).toContain('keepLocks.pl');
  await lab.down();
  expect(await command()).toBe('');
});
