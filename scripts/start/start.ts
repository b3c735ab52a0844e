import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import manifest from '../../package.json' with { type: 'json' };
import { chooseShell } from './chooseShell.ts';
import { readCommandLine, withoutElectronOptions } from './commandLine.ts';
import { fetchRuntime } from './download.ts';
import { downloadIsRedirected, installerEnvironment, readNpmSettings } from './downloadSettings.ts';
import { NO_SANDBOX } from './electronFailure.ts';
import { findPackage, findRuntime, probeDownloadHost } from './electronRuntime.ts';
import { runInForeground } from './foreground.ts';
import { runElectron } from './runElectron.ts';
import { sandboxAdvice } from './sandboxAdvice.ts';

/** The checkout or the installed package: this file is built to out/cli. */
const root = fileURLToPath(new URL('../..', import.meta.url));

/** Chooses the shell and runs it until it ends. A checkout is built first. Returns the exit code. */
export async function start(words: readonly string[], from: 'checkout' | 'installed'): Promise<number> {
  const request = readCommandLine(words, manifest.version);
  if ('text' in request) {
    (request.exitCode === 0 ? process.stdout : process.stderr).write(request.text);
    return request.exitCode;
  }
  if (from === 'checkout' && (await runScript('scripts/build.mjs', [])) !== 0) {
    return fail('Minime could not be built; see above.');
  }

  const found = findPackage(root, Number(/\d+/.exec(manifest.devDependencies.electron)?.[0]));
  const electronPackage = found ?? join(root, 'node_modules/electron');
  const named = process.env.ELECTRON_EXEC_PATH;
  if (named && request.forced !== 'web' && !existsSync(named))
    say(`ELECTRON_EXEC_PATH names ${named}, which does not exist.`);
  let settings: NodeJS.ProcessEnv | undefined;
  // Asking npm takes a moment, which only a start without the runtime should spend.
  const downloadSettings = (): NodeJS.ProcessEnv =>
    (settings ??= installerEnvironment(process.env, readNpmSettings(root, process.env)));
  const choice = await chooseShell({
    forced: request.forced,
    runtime: findRuntime(electronPackage, process.env),
    hasInstaller: found !== null,
    hasDisplay: hasDisplay(),
    downloadIsRedirected: () => downloadIsRedirected(downloadSettings()),
    probeDownloadHost,
    fetchRuntime: () => fetchRuntime(electronPackage, downloadSettings(), say),
  });
  if (choice.shell === 'none') return fail(`Electron cannot be started: ${choice.because}.`);
  if (choice.shell === 'web') return await runWebShell(choice.because, request.options);

  say('Starting Minime in Electron.');
  // Chromium's sandbox does not work for root.
  const sandbox = process.platform === 'linux' && process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  const outcome = await runElectron(choice.runtime, [...sandbox, root, ...request.options]);
  if (outcome.kind === 'ended') return outcome.exitCode;
  const instead = `To start without it: ${from === 'checkout' ? 'npm run web' : 'minime --web'}`;
  // A browser that opens in the middle of the admin's work would hide the crash.
  if (outcome.kind === 'crashed') return fail(`Electron ${outcome.how}. ${instead}`);
  const because = `Electron cannot open its window (${outcome.because})`;
  const advice = outcome.because === NO_SANDBOX ? sandboxAdvice(choice.runtime) : null;
  if (advice !== null) say(advice);
  if (request.forced === 'electron') return fail(`${because}. ${instead}`);
  return await runWebShell(because, withoutElectronOptions(request.options));
}

function runWebShell(because: string | null, options: readonly string[]): Promise<number> {
  say(because === null ? 'Starting the web shell.' : `Starting the web shell: ${because}.`);
  return runScript('out/web/server.js', options);
}

function hasDisplay(): boolean {
  return process.platform !== 'linux' || Boolean(process.env.DISPLAY || process.env.WAYLAND_DISPLAY);
}

/** Returns its exit code. */
async function runScript(script: string, options: readonly string[]): Promise<number> {
  const ending = await runInForeground(process.execPath, [join(root, script), ...options]);
  if ('error' in ending) return fail(`${process.execPath} could not be started: ${ending.error.message}`);
  return ending.code ?? 1;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function fail(line: string): number {
  process.stderr.write(`${line}\n`);
  return 1;
}
