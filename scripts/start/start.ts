import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import manifest from '../../package.json' with { type: 'json' };
import { chooseShell } from './chooseShell.ts';
import { readCommandLine } from './commandLine.ts';
import {
  downloadIsRedirected,
  fetchRuntime,
  findPackage,
  findRuntime,
  probeDownloadHost,
} from './electronRuntime.ts';

/** The checkout or the installed package: this file is built to out/cli. */
const root = fileURLToPath(new URL('../..', import.meta.url));

/** Chooses the shell and runs it until it ends. A checkout is built first. Returns the exit code. */
export async function start(words: readonly string[], from: 'checkout' | 'installed'): Promise<number> {
  const request = readCommandLine(words, manifest.version);
  if ('text' in request) {
    (request.exitCode === 0 ? process.stdout : process.stderr).write(request.text);
    return request.exitCode;
  }
  if (from === 'checkout' && (await run(process.execPath, [join(root, 'scripts/build.mjs')])) !== 0) {
    return fail('Minime could not be built; see above.');
  }

  const found = findPackage(root, Number(/\d+/.exec(manifest.devDependencies.electron)?.[0]));
  const electronPackage = found ?? join(root, 'node_modules/electron');
  const choice = await chooseShell({
    forced: request.forced,
    runtime: findRuntime(electronPackage, process.env),
    hasInstaller: found !== null,
    hasDisplay: hasDisplay(),
    downloadIsRedirected: downloadIsRedirected(process.env),
    probeDownloadHost,
    fetchRuntime: () => fetchRuntime(electronPackage, process.env),
  });
  switch (choice.shell) {
    case 'none':
      return fail(`Electron cannot be started: ${choice.because}.`);
    case 'web':
      say(choice.because === null ? 'Starting the web shell.' : `Starting the web shell: ${choice.because}.`);
      return await run(process.execPath, [join(root, 'out/web/server.js'), ...request.options]);
    case 'electron':
      say('Starting Minime in Electron.');
      return await runElectron(
        choice.runtime,
        request.options,
        from === 'checkout' ? 'npm run web' : 'minime --web',
      );
  }
}

async function runElectron(runtime: string, options: readonly string[], instead: string): Promise<number> {
  // Chromium's sandbox does not work for root.
  const sandbox = process.platform === 'linux' && process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  const code = await run(runtime, [...sandbox, root, ...options]);
  // Do not hide a crash by starting another shell: an admin who has Electron should know that it does not
  // work.
  return code === 0 ? 0 : fail(`Electron ended with exit code ${code}. To start without it: ${instead}`);
}

function hasDisplay(): boolean {
  return process.platform !== 'linux' || Boolean(process.env.DISPLAY || process.env.WAYLAND_DISPLAY);
}

/** Runs a program in the foreground. Returns its exit code. */
function run(program: string, options: readonly string[]): Promise<number> {
  return new Promise((resolve) => {
    const child = spawn(program, options, { stdio: 'inherit' });
    const passOn = (signal: NodeJS.Signals) => child.kill(signal);
    // The terminal sends Ctrl+C to the program as well. Wait until the program has ended.
    const wait = () => undefined;
    process.on('SIGINT', wait).on('SIGTERM', passOn).on('SIGHUP', passOn);
    const end = (code: number) => {
      process.off('SIGINT', wait).off('SIGTERM', passOn).off('SIGHUP', passOn);
      resolve(code);
    };
    child.once('error', (error) => end(fail(`${program} could not be started: ${error.message}`)));
    child.once('exit', (code) => end(code ?? 1));
  });
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function fail(line: string): number {
  process.stderr.write(`${line}\n`);
  return 1;
}
