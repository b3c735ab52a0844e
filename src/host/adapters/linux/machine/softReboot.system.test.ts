import { spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ChildRunner } from '../runner/childRunner.ts';
import { LinuxMachine } from './linuxMachine.ts';

const configuration = fileURLToPath(
  new URL('../../../../../resources/host/tmpfiles/minime.conf', import.meta.url),
);
describe('what Minime records about a boot', () => {
  let root: string;
  let run: string;

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), 'minime-boot-'));
    run = join(root, 'run', 'minime');
    await mkdir(run, { recursive: true });
  });
  afterEach(() => rm(root, { recursive: true }));

  // Fails for another line if the user hacluster does not exist here, so we ignore the exit code.
  const tmpfiles = (...options: string[]) =>
    spawnSync('systemd-tmpfiles', ['--create', ...options, `--root=${root}`, configuration]);
  const bootId = async () =>
    (await new LinuxMachine(new ChildRunner(), join(run, 'booted')).identity()).bootId;

  it('is gone after a reboot that keeps /run and the kernel, which counts as another boot', async () => {
    tmpfiles();
    await utimes(join(run, 'booted'), 1000, 1000);
    await writeFile(join(run, 'rejoined'), 'x');
    await writeFile(join(run, 'vmcl-agent-n1'), '');
    const before = await bootId();
    // Deployment does this again on a running host.
    tmpfiles();
    expect(await bootId()).toBe(before);
    expect(await readdir(run)).toHaveLength(3);
    // systemd does this whenever it boots a host.
    tmpfiles('--remove', '--boot');
    expect(await readdir(run)).toEqual(['booted']);
    expect(await bootId()).not.toBe(before);
  });
});
