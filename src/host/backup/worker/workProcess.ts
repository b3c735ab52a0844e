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
import { replicaWork } from '../../../contract/backups/replicaWork.ts';
import { errorInfoSchema, MinimeError } from '../../../contract/errors.ts';
import type { BackupWork, BackupWorkOptions } from '../../ports/backupWork.ts';
import { parseJson } from '../../util/json.ts';
import { type Child, letGo, SpareProcesses } from './spareProcesses.ts';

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
const nicenessOf = (name: BackupWorkName): number => (name in quickMs || name in replicaWork ? 0 : 10);

/**
 * Starting a process and compiling its code costs more than a small increment. So a process takes the next backup too,
 * unless its last one failed or took so long that it may have given up on something that hangs.
 */
const smallBackupMs = 10_000;
/** Bounds what it can leak, and how old its settings get. */
const reusedForMs = 60_000;

const doneSchema = z.object({ result: z.unknown(), staysReady: z.boolean().optional() });

/** One line of output, see `vmcl backup work`. */
const lineSchema = z.union([
  z.object({ progress: workProgressSchema }),
  doneSchema,
  z.object({ error: errorInfoSchema }),
]);

/** Runs work in other processes, one piece at a time in each. `command`: this program and its first arguments. */
export function workProcesses(command: readonly string[]): BackupWork {
  const spares = new SpareProcesses(command, () => start(command, 'back-up'));
  const backups = { expected: 0, running: 0 };
  const backUp = async (params: unknown, options: BackupWorkOptions): Promise<unknown> => {
    const [taken, began] = [spares.take(), performance.now()];
    const staysReady = began - taken.startedAt < reusedForMs;
    const working = inProcess(taken.child, { name: 'back-up', params, staysReady }, options);
    if (backups.expected > ++backups.running && !staysReady) spares.prepare();
    let isFit = false;
    try {
      const done = await working;
      isFit =
        done.staysReady === true && taken.child.stdin.writable && performance.now() - began < smallBackupMs;
      return done.result;
    } finally {
      if (backups.expected > backups.running-- && isFit) spares.keep(taken);
      else letGo(taken.child);
    }
  };
  const once = async (
    name: BackupWorkName,
    params: unknown,
    options: BackupWorkOptions,
  ): Promise<unknown> => {
    const child = start(command, name);
    return (await inProcess(child, { name, params }, options).finally(() => letGo(child))).result;
  };
  return {
    do: async (name, params, options = {}) => {
      const result = await (name === 'back-up' ? backUp(params, options) : once(name, params, options));
      // The schema of `name` returns the matching type.
      return backupWork[name].result.parse(result) as never;
    },
    expectBackups: (count) => {
      backups.expected = count;
      if (count <= backups.running) spares.dismissAll();
    },
  };
}

function start([program = '', ...args]: readonly string[], name: BackupWorkName): Child {
  const child = spawn(program, [...args, name], { stdio: ['pipe', 'pipe', 'inherit'] });
  for (const each of [child, child.stdin]) each?.on('error', () => undefined);
  if (child.pid !== undefined) yieldToOthers(child.pid, name);
  return child;
}

function inProcess(
  child: Child,
  request: { name: BackupWorkName; params: unknown; staysReady?: boolean },
  { signal, onProgress }: BackupWorkOptions,
): Promise<z.infer<typeof doneSchema>> {
  const limitMs = quickMs[request.name];
  return new Promise((resolve, reject) => {
    const lines = createInterface({ input: child.stdout });
    let timer: NodeJS.Timeout | undefined;
    const settle = (act: () => void): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', callOff);
      child.off('error', onError).off('close', onClose);
      lines.close();
      act();
    };
    const onError = (error: Error): void => settle(() => reject(notStarted(error)));
    const onClose = (): void =>
      settle(() => reject(child.signalCode === null ? crashed(child.exitCode) : killed(child.signalCode)));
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
    child.on('error', onError).on('close', onClose);
    lines.on('line', (line) => {
      const said = lineSchema.safeParse(parseJson(line)).data;
      if (said === undefined) return;
      if ('progress' in said) onProgress?.(said.progress);
      else if ('error' in said) settle(() => reject(new MinimeError(said.error)));
      else settle(() => resolve(said));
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

const crashed = (code: number | null): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: `The program for backups has ended without a result, with exit code ${code}.`,
    remedy: 'journalctl --unit minime-agent has the reason. It is tried again.',
  });

/** The cluster engine sends SIGTERM to processes that use a disk it wants to unmount. */
const killed = (signal: NodeJS.Signals): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: 'The program for backups was killed.',
    cause:
      signal === 'SIGTERM'
        ? 'The backup disk that it used is moving to another host, or an admin has ended it.'
        : 'The host may be short of memory.',
    remedy: 'See journalctl --unit minime-agent and dmesg. It is tried again.',
  });
