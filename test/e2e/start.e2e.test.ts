import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startReports } from '../../electron/shell/startReport.ts';
import { runElectron } from '../../scripts/start/runElectron.ts';
import { makeFolder, projectFolder, removeFolder } from './electron/shell.ts';

const double = `"${join(projectFolder, 'test/electron-double/electron')}" "$@"`;
const report = (step: keyof typeof startReports): string => `echo '${startReports[step]}' >&2`;

function script(commands: string, mode = 0o755): string {
  const folder = makeFolder();
  onTestFinished(() => removeFolder(folder));
  writeFileSync(join(folder, 'program'), `#!/bin/bash\nulimit -c 0\n${commands}\n`, { mode });
  return join(folder, 'program');
}

/** The command with this Electron, in a process group of its own, as in a terminal. */
function minime(electron: string, ...options: string[]) {
  const home = join(electron, '..');
  const child = spawn(process.execPath, [join(projectFolder, 'bin/minime.cjs'), ...options], {
    env: {
      PATH: process.env.PATH,
      HOME: home,
      DISPLAY: ':0',
      ELECTRON_EXEC_PATH: electron,
      ELECTRON_RUN_AS_NODE: '1',
      MINIME_BROWSER: script('exec sleep 600'),
    },
    detached: true,
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data: Buffer) => (output += data.toString()));
  const ended = once(child, 'close').then(() => child.exitCode);
  onTestFinished(async () => {
    child.kill();
    await ended;
  });
  return { ended, output: () => output, pressCtrlC: () => process.kill(-Number(child.pid), 'SIGINT') };
}

beforeAll(() => {
  execFileSync(process.execPath, [join(projectFolder, 'scripts/build.mjs'), '--quiet'], { stdio: 'inherit' });
});

describe.each<[string, () => string, string]>([
  ['has no sandbox', () => script('echo "No usable sandbox!" >&2; kill -TRAP $$'), 'its sandbox'],
  ['dies by a signal', () => script(`${report('ready')}; kill -SEGV $$`), 'SIGSEGV'],
  ['does nothing', () => script(''), 'exit code 0'],
  ['cannot be run', () => script('', 0o644), 'EACCES'],
  ['leaves a process behind', () => script('(while echo; do sleep 0.1; done) >&2 & exit 3'), 'exit code 3'],
  ['loses its page while it loads', () => script(`exec ${double} --double-page-crashes`), 'page crashed'],
])('if Electron %s', (_, electron, reason) => {
  const line = new RegExp(`Electron cannot open its window .*${reason}`);

  test('one line says why, and the browser opens', async () => {
    const run = minime(electron(), '--disable-gpu', '--require-window');
    await expect.poll(run.output).toContain('Minime is running in a window');
    expect(run.output()).toMatch(line);
    expect(run.output()).not.toContain('[dialog]');
    run.pressCtrlC();
    expect(await run.ended).toBe(0);
  });

  test('--electron exits with 1', async () => {
    const run = minime(electron(), '--electron');
    expect(await run.ended).toBe(1);
    expect(run.output()).toMatch(line);
    expect(run.output()).not.toContain('web shell');
  });
});

test('if Electron has no sandbox, the message has commands that give it one', async () => {
  const program = script('echo "The SUID sandbox helper binary was found" >&2; kill -TRAP $$');
  const folder = join(program, "../Anna's $HOME");
  mkdirSync(folder);
  copyFileSync(program, join(folder, 'electron'));
  writeFileSync(join(folder, 'chrome-sandbox'), '');
  const run = minime(join(folder, 'electron'), '--require-window');
  await expect.poll(run.output).toContain('Minime is running in a window');

  const commands = run.output().match(/^ +sudo .*/gm) ?? [];
  // Only root can change the owner, so this `sudo` prints that command, and runs the other.
  const sudo = 'sudo() { if [ "$1" = chown ]; then printf "[%s]" "$@"; else "$@"; fi; }';
  const printed = execFileSync('sh', ['-ec', [sudo, ...commands].join('\n')], { encoding: 'utf8' });
  expect(printed).toBe(`[chown][root:root][${join(folder, 'chrome-sandbox')}]`);
  expect(statSync(join(folder, 'chrome-sandbox')).mode & 0o7777).toBe(0o4755);
});

test.each([
  ['ignores signals', 'trap "" TERM; exec sleep 600', { ready: 300, shown: 600_000 }],
  [
    'ends cleanly',
    `trap "exit 0" TERM; ${report('ready')}; while sleep 0.1; do :; done`,
    { ready: 600_000, shown: 300 },
  ],
])('an Electron that hangs and %s has no window', async (_, commands, limits) => {
  expect(await runElectron(script(commands), [], { ...limits, steady: 0, exit: 300 })).toEqual({
    kind: 'no-window',
    because: 'it did not respond within 0.3 s',
  });
});

describe('no browser opens', () => {
  test('after a later crash of the window', async () => {
    const run = minime(script(`${report('shown')}; sleep 10; kill -SEGV $$`));
    expect(await run.ended).toBe(1);
    expect(run.output()).toBe(
      'Starting Minime in Electron.\nElectron was ended by SIGSEGV. To start without it: minime --web\n',
    );
  });

  test.each(['', 'trap "" INT TERM'])('after Ctrl+C before the window: %j', async (trap) => {
    const run = minime(script(`${trap}\necho "waiting$ELECTRON_RUN_AS_NODE"; exec sleep 600`));
    await expect.poll(run.output).toContain('waiting');
    run.pressCtrlC();
    expect(await run.ended).toBe(1);
    expect(run.output()).toBe('Starting Minime in Electron.\nwaiting\n');
  });

  test('for a second instance', async () => {
    const electron = script(`exec ${double} 2> >(tee -a "$0.log" >&2)`);
    minime(electron);
    await expect.poll(() => readFileSync(`${electron}.log`, 'utf8')).toContain(startReports.shown);
    const second = minime(electron);
    expect(await second.ended).toBe(0);
    expect(second.output()).toContain('Minime is already running');
    expect(second.output()).not.toContain('web shell');
  });
});

test('a browser that fails does not hide the next', () => {
  const broken = script('exit 1');
  const folder = join(broken, '..');
  for (const name of ['chromium-browser', 'firefox']) symlinkSync(broken, join(folder, name));
  const { stdout } = spawnSync(
    process.execPath,
    [join(projectFolder, 'bin/minime.cjs'), '--web', '--require-window'],
    {
      env: { PATH: folder, HOME: folder, DISPLAY: ':0' },
      encoding: 'utf8',
      timeout: 120_000,
    },
  );
  expect(stdout.match(/[\w-]+(?= could not show)/g)).toEqual(['chromium-browser', 'firefox']);
});
