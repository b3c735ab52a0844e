import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ChildRunner } from '../adapters/linux/runner/childRunner.ts';
import { withFileLock } from '../adapters/linux/runner/fileLock.ts';
import { systemClock } from '../ports/clock.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { Agent } from './agent.ts';

const script = fileURLToPath(new URL('../../../resources/host/ocf/vmcl', import.meta.url));
const shellFunctions = `
OCF_SUCCESS=0 OCF_ERR_GENERIC=1 OCF_ERR_UNIMPLEMENTED=3 OCF_ERR_CONFIGURED=6 OCF_NOT_RUNNING=7
ocf_exit_reason() { echo "$1" >&2; }
ocf_log() { :; }
ocf_local_nodename() { echo n1; }
`;

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-ocf-'));
  const text = (await readFile(script, 'utf8'))
    .replace('run=/run/minime', `run=${folder}/run`)
    .replace('away=/var/lib/minime', `away=${folder}`)
    .replace('seconds=20', 'seconds=$patience');
  await writeFile(join(folder, 'vmcl'), text);
  await writeFile(join(folder, 'ocf-shellfuncs'), shellFunctions);
  await mkdir(join(folder, 'bin'));
  await writeFile(join(folder, 'bin', 'systemctl'), '#!/bin/sh\n', { mode: 0o755 });
});
// What the agent was doing when it ended may still write something.
afterEach(() => rm(folder, { recursive: true, maxRetries: 5, retryDelay: 100 }));

/** Runs the resource agent, which waits `patience` seconds for the agent. Resolves with its exit code and the reason. */
const pacemaker = (action: string, patience = 60): Promise<{ code: number; reason: string }> =>
  new Promise((resolve) => {
    const env = {
      patience: String(patience),
      PATH: `${folder}/bin:${process.env.PATH}`,
      OCF_FUNCTIONS_DIR: folder,
      OCF_RESKEY_host: 'n1',
    };
    execFile('sh', [join(folder, 'vmcl'), action], { env }, (error, _stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code), reason: stderr.trim() }),
    );
  });
const fine = { code: 0, reason: '' };

it('makes the agent look after a home host, and waits on stop until the agent has released it', async () => {
  const { host } = new FakeHost(folder);
  const runner = new ChildRunner();
  const told: string[] = [];
  const agent = new Agent({
    host: {
      ...host,
      clock: systemClock,
      exclusively: (what, work, waitS = 60) =>
        withFileLock(runner, join(folder, 'run', `${what}.lock`), waitS, work),
    },
    self: 'n1',
    watch: (listener) => host.hypervisor.watch(listener),
    tell: (text) => told.push(text),
    die: (why) => told.push(why),
  });
  await agent.begin();
  expect(await pacemaker('start')).toEqual(fine);
  expect(await pacemaker('monitor')).toEqual(fine);
  await expect.poll(() => told).toContain('rejoin begins');
  expect(await pacemaker('stop')).toEqual(fine);
  expect((await pacemaker('monitor')).code).toBe(7);
  // The same disk is mounted again.
  expect(await pacemaker('start')).toEqual(fine);
  expect(await pacemaker('monitor')).toEqual(fine);
  await agent.end();
  expect((await pacemaker('monitor', 0)).code).toBe(1);
});

it('reports that no agent looks after a home host, and can still be stopped', async () => {
  expect(await pacemaker('start')).toEqual(fine);
  expect(await pacemaker('monitor', 1)).toMatchObject({
    code: 1,
    reason: expect.stringContaining('minime-agent.service does not look after the VMs of n1') as string,
  });
  expect(await pacemaker('stop')).toEqual(fine);
});
