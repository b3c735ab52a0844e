import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { pause } from '../../../../util/time.ts';
import type { BackupHooks, HookCall, HookExit } from '../../../ports/backupHooks.ts';
import { systemClock } from '../../../ports/clock.ts';
import { toolEnvironment } from '../runner/startTool.ts';
import { listHooks } from './listHooks.ts';

/** Between SIGTERM and SIGKILL. */
const graceMs = 5000;
/** What a hook leaves running, such as sshfs, keeps its output open. */
const lastOutputMs = 200;

export const linuxHooks = (folder: string): BackupHooks => ({
  folder,
  list: () => listHooks(folder),
  run: (name, call) => runHook(join(folder, name), call),
});

async function runHook(path: string, { phase, variables, limitMs, signal }: HookCall): Promise<HookExit> {
  const cancelled = new MinimeError({ kind: 'cancelled', message: `The hook ${path} was cancelled.` });
  if (signal.aborted) throw cancelled;
  // The agent has a higher priority than VMs, which a hook must not inherit. A lower one stays: only root could raise it.
  // `timeout` keeps the limit if the agent dies meanwhile.
  const wrappers = [
    '-n',
    String(Math.max(0, -getPriority())),
    'timeout',
    '-s',
    'KILL',
    String((limitMs + 2 * graceMs) / 1000),
  ];
  const child = spawn('nice', [...wrappers, path, phase], {
    env: { PATH: toolEnvironment().PATH, HOME: '/root', LANG: 'C.UTF-8', ...variables },
    cwd: '/',
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const exited = new Promise<string | undefined>((resolve) => {
    child.once('error', (error) => resolve(`could not be started (${error.message})`));
    child.once('exit', (code, by) =>
      resolve(code === 0 ? undefined : code === null ? `was ended by ${by}` : `exited with ${code}`),
    );
  });
  const closed = new Promise<void>((resolve) => child.once('close', () => resolve()));
  let output = Buffer.alloc(0);
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk: Buffer) => {
      output = Buffer.concat([output, chunk]).subarray(-limits.backupHookOutput.value);
    });
    (stream as Socket).unref();
  }
  let hasExited = false;
  const woken = exited.then(() => void (hasExited = true));
  await pause(systemClock, limitMs, { signal, woken });
  const isCutOff = !hasExited;
  if (isCutOff) {
    signalGroup(child.pid, 'SIGTERM');
    await pause(systemClock, graceMs, { woken });
    // On dead storage it may survive this too, so it is not waited for.
    signalGroup(child.pid, 'SIGKILL');
    child.unref();
    if (signal.aborted) throw cancelled;
  }
  await pause(systemClock, lastOutputMs, { woken: closed });
  return {
    failure: isCutOff ? `did not end within ${limitMs / 1000} s` : await exited,
    output: output.toString().trim(),
  };
}

function signalGroup(pid: number | undefined, name: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, name);
  } catch {
    // All its processes have ended.
  }
}
