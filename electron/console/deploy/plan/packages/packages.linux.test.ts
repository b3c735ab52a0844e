import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { debian } from '../../distributions/debian.ts';
import { ScriptedHost } from '../../testing/scriptedHost.ts';
import { packageSteps } from './packages.ts';

const steps = packageSteps({
  node: { name: 'n1', hostId: 'n1', remote: new ScriptedHost('n1') },
  distribution: debian,
  packages: {
    ...{ wanted: ['sbd'], missing: ['sbd'], added: ['sbd'], unavailable: [] },
    cutOff: { unpackAgain: ['corosync'] },
  },
});

/** Runs a step for real, with programs that only say what they are asked. */
async function run(slug: string, ending: string): Promise<{ code: number | null; said: string[] }> {
  const action = steps.find(({ id }) => id === `n1/packages/${slug}`)?.action;
  if (action?.kind !== 'command') throw new Error(`there is no step ${slug}`);
  const folder = mkdtempSync(join(tmpdir(), 'minime-hold-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const log = join(folder, 'log');
  for (const [name, last] of [
    ['systemctl', ''],
    ['apt-get', ending],
    ['dpkg', ending],
  ] as const) {
    const path = join(folder, name);
    const isNoisy = '[ "$1" != unmask ] || echo Removed';
    writeFileSync(path, `#!/bin/sh\n${isNoisy}\necho "\${0##*/} $1" >>'${log}'\n${last}\n`);
    chmodSync(path, 0o755);
  }
  const env = { PATH: `${folder}:${process.env['PATH'] ?? ''}` };
  // As on a host: in a process group of its own, and ended by a broken pipe, which Node would have it ignore.
  const child = spawn('env', ['--default-signal=PIPE', ...action.argv], {
    ...{ env, detached: true, stdio: ['ignore', 'pipe', 'ignore'] },
  });
  // The console is killed.
  child.stdout?.once('data', () => child.stdout?.destroy());
  const [code] = (await once(child, 'exit')) as [number | null];
  return { code, said: readFileSync(log, 'utf8').trim().split('\n') };
}

it.each([
  ['install', 'exit 0', 'apt-get install', 0],
  ['install', 'exit 100', 'apt-get install', 100],
  // It prints more after the console was killed.
  ['install', 'yes; exit 100', 'apt-get install', 100],
  // What the console does to a program that takes too long.
  ['install', 'kill -TERM 0', 'apt-get install', 143],
  ['configure', 'exit 0', 'dpkg --configure', 0],
  ['complete', 'exit 0', 'apt-get install', 0],
  ['unpack-again', 'exit 0', 'apt-get install', 0],
])(
  'the host itself releases the services after “%s” (%s), since the console may be gone by then',
  async (slug, ending, program, code) => {
    expect(await run(slug, ending)).toEqual({ code, said: ['systemctl mask', program, 'systemctl unmask'] });
  },
);
