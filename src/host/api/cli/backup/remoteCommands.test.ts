import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { Command } from 'commander';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { type ErrorKind, MinimeError } from '../../../../contract/errors.ts';
import { images } from '../../../backup/testing/sampleRepository.ts';
import type { Platform } from '../../../backup/worker/platform.ts';
import type { Runner } from '../../../ports/runner.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { addRemoteCommands } from './remoteCommands.ts';

const place = 'ssh://backup@nas.example/srv/backup';
const hostKey = 'A'.repeat(68);
const job = {
  ...{ name: 'Nightly', repository: 'Main', vms: { kind: 'all', except: [] }, limit: 0, verify: 'no' },
  schedule: { days: [1], times: ['02:00'] },
  retention: { last: 1, days: 0, weeks: 0, months: 0, years: 0 },
};
let fake: FakeHost;
beforeEach(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-machines-'));
  fake = new FakeHost(folder);
  return () => rm(folder, { recursive: true });
});

function set(jobs: object[]): void {
  const settings = { repositories: [{ name: 'Main', folder: `${place}#${hostKey}` }], jobs };
  fake.documents.set('backups-1', JSON.stringify({ settings, editedAt: 1, editedBy: 'anna@desk' }));
}

type Reach = NonNullable<Platform['reach']>;

/** `reach`: opens the repository there. */
async function removeMachine(reach: Reach, ...options: string[]): Promise<void> {
  await remove(place, reach, ...options);
}

async function remove(named: string, reach: Reach, ...options: string[]): Promise<void> {
  const never = () => Promise.reject(new Error('a VM was touched'));
  const platform = {
    host: fake.host,
    images,
    source: { vms: never, definition: never, snapshot: never },
    boots: { run: never },
    reach,
  };
  const runner = { run: () => Promise.reject(new Error('ssh was started')) } as unknown as Runner;
  const output = new PassThrough();
  const terminal = { input: Readable.from([]), output, error: output };
  const program = new Command();
  addRemoteCommands(program, { platform, runner, terminal, finish: () => undefined });
  await program.parseAsync(['remove-machine', named, ...options], { from: 'user' });
}

const failing =
  (kind: ErrorKind): Reach =>
  () =>
    Promise.reject(new MinimeError({ kind, message: `It is ${kind}.` }));

it('the key for another machine is kept while a job uses the repository there', async () => {
  set([job]);
  for (const options of [[], ['--yes']])
    await expect(removeMachine(failing('auth-failed'), ...options)).rejects.toThrow(
      `The backup job Nightly still uses ${place}.`,
    );
});

it('the key for another machine is kept while a VM runs from there, or may do so', async () => {
  set([]);
  const uses = [{ user: { uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', name: 'web' }, point: '', mark: '' }];
  // Root of this host may not know the machine: only the settings have its host key.
  const reach = async (machine: { hostKey?: string }) => {
    expect(machine.hostKey).toBe(hostKey);
    return { uses: async () => uses };
  };
  await expect(removeMachine(reach as unknown as Reach)).rejects.toThrow('A VM still runs from');
  await expect(removeMachine(failing('unreachable'))).rejects.toThrow('It is unreachable.');
  await removeMachine(failing('auth-failed'));
});

it('the key for another machine is kept if this host has no quorum', async () => {
  set([]);
  fake.engine = { ...fake.engine, engine: 'running', quorate: false };
  await expect(removeMachine(failing('auth-failed'), '--yes')).rejects.toThrow('This host has no quorum');
});

it('another name of a machine is refused, since its key would not be revoked', async () => {
  set([]);
  fake.engine = { ...fake.engine, engine: 'running', quorate: true };
  // Runs the commands here, as if an admin had logged in to that machine.
  const home = fake.host.paths.state;
  await mkdir(home);
  const ssh = `#!/bin/sh\nfor command; do :; done\nHOME='${home}' exec /bin/sh -c "$command"\n`;
  await writeFile(join(home, 'ssh'), ssh, { mode: 0o755 });
  vi.stubEnv('PATH', `${home}:${process.env['PATH'] ?? ''}`);
  onTestFinished(() => void vi.unstubAllEnvs());

  const settings = (): string | undefined => [...fake.documents.values()].at(-1);
  const other = remove('ssh://backup@192.0.2.7/srv/backup', failing('auth-failed'), '--yes');
  await expect(other).rejects.toThrow('192.0.2.7 has no key of this site');
  expect(settings()).toContain(place);
  // An earlier attempt may have revoked the key, and then failed.
  await removeMachine(failing('auth-failed'), '--yes');
  expect(settings()).not.toContain(place);
});
