import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import {
  type BackupWorkName,
  backupWork,
  quickWorkMs,
  workProgressSchema,
} from '../../../contract/backups/backupWork.ts';
import { errorInfoSchema, MinimeError } from '../../../contract/errors.ts';
import type { BackupWork, BackupWorkOptions } from '../../ports/backupWork.ts';
import { parseJson } from '../../util/json.ts';
import { type Child, SpareProcess } from './spareProcess.ts';

/** Work that is quick unless the storage hangs, and its time limit. All other work monitors its storage itself. */
const quickMs: { [K in BackupWorkName]?: number } = {
  look: quickWorkMs,
  queue: 20_000,
  'leave-queue': 10_000,
  points: quickWorkMs,
  trust: quickWorkMs,
  changes: quickWorkMs,
  screen: quickWorkMs,
  'preview-restore': quickWorkMs,
  'preview-import': quickWorkMs,
  'ssh-key': quickWorkMs,
  keep: quickWorkMs,
  delete: quickWorkMs,
  // A repository can hold thousands of VMs.
  survey: 120_000,
};
/**
 * Cancelled work first ends its job in the hypervisor, for the sake of the guest. A restore may have shut the
 * VM down, gives the guest a minute for that, and has to start it again.
 */
const cancelMs = (name: BackupWorkName): number => (name === 'restore' ? 180_000 : 60_000);
/**
 * VMs and their failover have priority over long work. Quick work keeps the normal one: on a busy host it would
 * otherwise spend its time limit waiting for the processor, and the repository would get the blame.
 */
const nicenessOf = (name: BackupWorkName): number => (name in quickMs ? 0 : 10);

/** One line of output, see `vmcl backup work`. */
const lineSchema = z.union([
  z.object({ progress: workProgressSchema }),
  z.object({ result: z.unknown() }),
  z.object({ error: errorInfoSchema }),
]);

/** Runs each piece of work in its own process. `command`: this program and its first arguments. */
export function workProcesses(command: readonly string[]): BackupWork {
  const spare = new SpareProcess(command, () => start(command, 'back-up'));
  const backups = { expected: 0, running: 0 };
  const backUp = async (params: unknown, options: BackupWorkOptions): Promise<unknown> => {
    const working = inProcess(spare.take(), { name: 'back-up', params }, options);
    if (backups.expected > ++backups.running) spare.prepare();
    return await working.finally(() => backups.running--);
  };
  return {
    do: async (name, params, options = {}) => {
      const result = await (name === 'back-up'
        ? backUp(params, options)
        : inProcess(start(command, name), { name, params }, options));
      // The schema of `name` returns the matching type.
      return backupWork[name].result.parse(result) as never;
    },
    expectBackups: (count) => {
      backups.expected = count;
      if (count <= backups.running) spare.dismiss();
    },
  };
}

function start([program = '', ...args]: readonly string[], name: BackupWorkName): Child {
  const child = spawn(program, [...args, name], { stdio: ['pipe', 'pipe', 'inherit'] });
  if (child.pid !== undefined) yieldToOthers(child.pid, name);
  return child;
}

function inProcess(
  child: Child,
  request: { name: BackupWorkName; params: unknown },
  { signal, onProgress }: BackupWorkOptions,
): Promise<unknown> {
  const limitMs = quickMs[request.name];
  return new Promise((resolve, reject) => {
    const lines = createInterface({ input: child.stdout });
    let timer: NodeJS.Timeout | undefined;
    // A process stuck on dead storage cannot even be killed: its last line counts, and we do not wait for its
    // exit.
    const settle = (act: () => void): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', callOff);
      lines.close();
      child.stdin.destroy();
      child.stdout.destroy();
      child.unref();
      act();
    };
    const giveUp = (): void => {
      child.kill('SIGKILL');
      settle(() =>
        reject(
          signal?.aborted === true ? cancelled() : silent(request.name, limitMs ?? cancelMs(request.name)),
        ),
      );
    };
    // The process ends when its standard input closes. That also covers the death of this program.
    const callOff = (): void => {
      child.stdin.end();
      clearTimeout(timer);
      timer = setTimeout(giveUp, cancelMs(request.name));
    };
    child.on('error', (error) => settle(() => reject(notStarted(error))));
    child.on('close', (_code, signal) => settle(() => reject(diedSilently(signal))));
    child.stdin.on('error', () => undefined);
    lines.on('line', (line) => {
      const said = lineSchema.safeParse(parseJson(line)).data;
      if (said === undefined) return;
      if ('progress' in said) onProgress?.(said.progress);
      else if ('error' in said) settle(() => reject(new MinimeError(said.error)));
      else settle(() => resolve(said.result));
    });
    child.stdin.write(`${JSON.stringify(request)}\n`);
    if (limitMs !== undefined) timer = setTimeout(giveUp, limitMs);
    signal?.addEventListener('abort', callOff, { once: true });
    if (signal?.aborted === true) callOff();
  });
}

/**
 * If the host runs out of memory, the kernel is to end this work, not a VM. It would spare both this work and the
 * programs that it starts, like the agent. A restore is spared, since it may just have shut its VM down.
 */
function yieldToOthers(pid: number, name: BackupWorkName): void {
  try {
    if (name !== 'restore') writeFileSync(`/proc/${pid}/oom_score_adj`, '1000');
    setPriority(pid, nicenessOf(name));
  } catch {
    // It has already exited. Its output has the reason.
  }
}

const cancelled = (): MinimeError => new MinimeError({ kind: 'cancelled', message: 'It was cancelled.' });

const silent = (name: BackupWorkName, ms: number): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `${name.endsWith('import') ? 'The storage of the VM' : 'The repository of backups'} gave no answer within ${ms / 1000} s.`,
    remedy: 'Check that it is mounted, and its server or disk.',
  });

const notStarted = (error: Error): MinimeError =>
  new MinimeError(
    { kind: 'internal', message: 'The program for backups cannot be started.', details: String(error) },
    { cause: error },
  );

/** The cluster engine sends SIGTERM to processes that use a disk it wants to unmount. */
const diedSilently = (signal: NodeJS.Signals | null): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: 'The program for backups was killed.',
    cause:
      signal === 'SIGTERM'
        ? 'The backup disk that it used is moving to another host, or an admin has ended it.'
        : 'The host may be short of memory.',
    remedy: 'See journalctl --unit minime-agent and dmesg. It is tried again.',
  });
