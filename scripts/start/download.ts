import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { timeLimit } from '../../src/util/timeLimit.ts';
import { MiB, minuteMs } from '../../src/util/units.ts';
import { findRuntime } from './electronRuntime.ts';

/** Milliseconds: without any data from the server, for the whole installation, and between two lines of progress. */
export const downloadLimits = { silence: minuteMs, whole: 30 * minuteMs, line: 5_000 };

const watcher = fileURLToPath(new URL('../../bin/watchDownload.cjs', import.meta.url));

/** What the watcher reports of one file, in bytes. `total` is 0 if the server does not name it. */
interface Progress {
  received: number;
  total: number;
  isComplete: boolean;
}

/** Runs the package's own installer, which verifies the checksum, and says how far it is. */
export async function fetchRuntime(
  packageFolder: string,
  environment: NodeJS.ProcessEnv,
  say: (line: string) => void,
  limits: typeof downloadLimits = downloadLimits,
): Promise<{ runtime: string } | { failure: string }> {
  say("Downloading Electron's runtime. This is needed only once.");
  try {
    await runInstaller(join(packageFolder, 'install.js'), environment, say, limits);
  } catch (error) {
    return { failure: (error as Error).message };
  }
  const runtime = findRuntime(packageFolder, environment);
  return runtime === null ? { failure: 'its installer ended with exit code 0' } : { runtime };
}

/** Rejects with the reason, as part of one line. */
async function runInstaller(
  script: string,
  environment: NodeJS.ProcessEnv,
  say: (line: string) => void,
  limits: typeof downloadLimits,
): Promise<void> {
  // An installer that is killed leaves its partial download behind.
  const scratch = await mkdtemp(join(tmpdir(), 'minime-download-'));
  const child = spawn(process.execPath, ['--no-warnings', '--require', watcher, script], {
    env: { ...environment, TMPDIR: scratch, TEMP: scratch, ELECTRON_GET_NO_PROGRESS: '1' },
    stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
  });
  const seen = { text: '', overrun: '', lineAt: performance.now() };
  const allow = (ms: number, overrun: string): { cancel(): void } =>
    timeLimit(ms, () => {
      seen.overrun = overrun;
      child.kill('SIGKILL');
    });
  const whole = allow(limits.whole, `the download did not finish within ${inWords(limits.whole)}`);
  let silence: { cancel(): void } | undefined;

  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    seen.text += text;
  });
  child.on('message', (progress: Progress) => {
    silence?.cancel();
    if (!progress.isComplete)
      silence = allow(limits.silence, `the server sent nothing for ${inWords(limits.silence)}`);
    if (!progress.isComplete && performance.now() - seen.lineAt < limits.line) return;
    seen.lineAt = performance.now();
    say(progressLine(progress));
  });
  try {
    const [code] = (await once(child, 'close')) as [number | null];
    if (code !== 0)
      throw new Error(seen.overrun || errorIn(seen.text) || `its installer ended with exit code ${code}`);
  } finally {
    whole.cancel();
    silence?.cancel();
    await rm(scratch, { recursive: true, force: true, maxRetries: 5 });
  }
}

const inWords = (ms: number): string => (ms > minuteMs ? `${ms / minuteMs} minutes` : `${ms / 1000} s`);

function progressLine({ received, total, isComplete }: Progress): string {
  const size = (bytes: number): string => (bytes / MiB).toFixed(1);
  if (isComplete) return `Downloaded ${size(received)} MiB. Checking and unpacking it.`;
  if (total === 0) return `Downloaded ${size(received)} MiB.`;
  return `Downloaded ${size(received)} of ${size(total)} MiB (${Math.floor((100 * received) / total)}%).`;
}

/** The message of a stack trace. Node prints the line of the source before that of an uncaught error. */
function errorIn(text: string): string {
  const message = /^\w*Error(?: \[\w+\])?: (.+)/m.exec(text)?.[1] ?? text.trim().split('\n')[0] ?? '';
  // Node says only this if a connection closes before the whole body has come.
  if (message === 'terminated') return 'the connection broke during the download';
  // The address of a proxy may contain its password.
  return message.replaceAll(/\/\/\S*@/g, '//').replace(/\.$/, '');
}
