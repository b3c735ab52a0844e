import { type ChildProcess, fork } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FrozenDisk } from '../adapters/linux/disk-process/testing/frozenDisk.ts';

let folder: string;
let frozen: FrozenDisk;
let agents: ChildProcess[];

beforeEach(async () => {
  agents = [];
  folder = await mkdtemp(join(tmpdir(), 'minime-dead-storage-'));
  for (const name of ['run/homes', 'quorum/n1', 'quorum/n2'])
    await mkdir(join(folder, name), { recursive: true });
  frozen = await FrozenDisk.mount(join(folder, 'quorum', 'n1'));
  await build({
    entryPoints: [join(import.meta.dirname, 'testing/agentProcess.ts')],
    outfile: join(folder, 'agent.cjs'),
    bundle: true,
    platform: 'node',
    format: 'cjs',
  });
});
afterEach(async () => {
  for (const agent of agents) agent.kill('SIGKILL');
  await frozen.unmount();
  // An agent that was killed may still be writing.
  await rm(folder, { recursive: true, maxRetries: 5, retryDelay: 100 });
});

/** `told`: messages of the agent, as they arrive. */
function startAgent(): { agent: ChildProcess; told: string[] } {
  const agent = fork(join(folder, 'agent.cjs'), [folder]);
  agents.push(agent);
  const told: string[] = [];
  agent.on('message', (text) => told.push(text as string));
  return { agent, told };
}

/** The child process that survives SIGKILL because it waits for a disk. */
function stuckChildOf({ pid }: ChildProcess): number | undefined {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
  return children
    .filter(isThere)
    .map(Number)
    .find((child) =>
      readdirSync(`/proc/${child}/task`).some((thread) =>
        /^SigPnd:\t0*100$/m.test(readFileSync(`/proc/${child}/task/${thread}/status`, 'utf8')),
      ),
    );
}
const isThere = (pid: number | string | undefined): boolean => existsSync(`/proc/${pid}/task`);

it('works on while a quorum disk is dead, and leaves its place to the next agent', async () => {
  await frozen.freeze();
  const first = startAgent();
  const hold = (home: string) => writeFile(join(folder, 'run/homes', home), '');
  await hold('n1');
  let left: number | undefined;
  await expect.poll(() => (left = stuckChildOf(first.agent))).toBeDefined();

  await hold('n2');
  await expect.poll(() => first.told).toContain('failover of n2 ends');

  const exited = new Promise((resolve) => first.agent.once('exit', resolve));
  first.agent.kill('SIGTERM');
  expect(await exited).toBe(0);
  expect(isThere(left)).toBe(true);

  const second = startAgent();
  await expect.poll(() => second.told).toContain('failover of n2 ends');
  expect(isThere(left)).toBe(true);
  await frozen.thaw();
  await expect.poll(() => isThere(left)).toBe(false);
});
