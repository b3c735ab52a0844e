import { type Hook, type HookPhase, isRun } from '../../../contract/backups/hooks.ts';
import { type ErrorInfo, MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { pause } from '../../../util/time.ts';
import { backupsFailingMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import type { Host } from '../../host.ts';
import type { HookMemory, HookStore } from './hookMemory.ts';
import { type HookReport, type PhaseOptions, runPhase } from './runPhase.ts';
import type { Variables } from './variables.ts';

/** A closing phase that is due because its opening phase has begun. */
export type Owed = NonNullable<HookMemory['owed']>[number];

/** How long closing hooks may hold up an agent that stops. systemd gives it 90 s. */
const stopMs = 20_000;
const rememberedFailures = 20;

/** Runs the hooks of this host, and sees to it that each opening phase is followed by its closing one. */
export class Phases {
  readonly #host: Host;
  readonly #store: HookStore;
  readonly #stop = new AbortController();
  #hooks: Hook[] = [];

  constructor(host: Host, store: HookStore) {
    this.#host = host;
    this.#store = store;
  }

  /** Call this often: admins change the folder at any time. */
  async read(): Promise<void> {
    this.#hooks = (await this.#host.backupHooks?.list()) ?? [];
  }

  get hooks(): Hook[] {
    return this.#hooks;
  }

  get exist(): boolean {
    return this.#hooks.some(isRun);
  }

  /** Call it before the opening phase: a hook that is cut off may have done half of its work. */
  async owe(phase: Owed['phase'], variables: Variables): Promise<Owed> {
    const owed = { phase, variables };
    await this.#store.noteHooks({ owed: [...(this.#store.hooks.owed ?? []), owed] });
    return owed;
  }

  /** Rejects if a hook fails. */
  async open(phase: HookPhase, variables: Variables, options: PhaseOptions): Promise<void> {
    const error = (await this.#run(phase, variables, options)).at(-1)?.error;
    // Lists of tasks and notifications show no cause.
    if (error !== undefined)
      throw new MinimeError({
        ...error,
        message: inOneLine(error),
        cause: 'No backup is made if a hook before it fails.',
      });
  }

  /**
   * Resolves with a warning for each hook that has failed. Never rejects: a closing hook cannot undo a
   * restore point. If the agent stops first, the phase stays owed.
   */
  async close(owed: Owed, outcome: Variables, onStart?: PhaseOptions['onStart']): Promise<string[]> {
    const { phase, variables } = owed;
    const options = { signal: this.#stop.signal, onStart };
    const reports = await this.#run(phase, { ...variables, ...outcome }, options).catch(() => undefined);
    if (reports === undefined) return [];
    const subject = subjectOf(variables);
    const { failed: before = [], owed: all = [] } = this.#store.hooks;
    const failed = reports.flatMap(({ name, error }) =>
      error === undefined ? [] : { name, digest: this.#digestOf(name), phase, subject, error },
    );
    const known = new Set(before.map(({ digest }) => digest));
    for (const { error } of failed.filter(({ digest }) => !known.has(digest))) {
      const lines = [error.cause, 'The restore points are not affected.', error.remedy];
      const title = `A backup hook failed on ${variables.BACKUP_HOST}. ${error.message}`;
      notifyInBackground(
        this.#host,
        backupsFailingMessage(
          title,
          lines.filter((line) => line !== undefined),
        ),
      );
    }
    const others = before.filter((each) => each.phase !== phase || each.subject !== subject);
    await this.#store.noteHooks({
      owed: all.filter((each) => each !== owed),
      failed: [...others, ...failed].slice(-rememberedFailures),
    });
    return failed.map(({ error }) => inOneLine(error));
  }

  /** Waits for `closed`, but cuts the hooks off if they take long. */
  async stop(closed: Promise<unknown>): Promise<void> {
    await pause(this.#host.clock, stopMs, { woken: closed.then(() => undefined) });
    this.#stop.abort();
  }

  problems(host: string): Finding[] {
    const folder = this.#host.backupHooks?.folder;
    // A hook that was changed or removed since is taken for fixed: its VM or job may never come again.
    const failed = (this.#store.hooks.failed ?? []).filter(
      ({ name, digest }) => digest === this.#digestOf(name),
    );
    return [
      ...this.#hooks.flatMap(({ name, refused }): Finding[] =>
        refused === undefined
          ? []
          : [
              {
                id: 'backup-hook-refused',
                severity: 'warning',
                host,
                subject: name,
                title: `${host} makes backups without the hook ${name}`,
                cause: refused,
                remedy: `Fix that, or move it out of ${folder}. A hook is a file of root with the mode 755 or 700.`,
              },
            ],
      ),
      ...[...new Map(failed.map((each) => [each.name, each])).values()].map(
        ({ name, subject, error }): Finding => ({
          id: 'backup-hook-failed',
          severity: 'warning',
          host,
          subject: name,
          title: `The hook ${name} failed on ${host} after ${subject}`,
          cause: inOneLine(error),
          remedy: `The restore points are not affected, but what it should undo may still be in effect. ${error.remedy}`,
        }),
      ),
    ];
  }

  #digestOf(wanted: string): string {
    return this.#hooks.find(({ name }) => name === wanted)?.digest ?? '';
  }

  async #run(phase: HookPhase, variables: Variables, options: PhaseOptions): Promise<HookReport[]> {
    const { backupHooks, log } = this.#host;
    const reports = backupHooks === undefined ? [] : await runPhase(backupHooks, phase, variables, options);
    for (const { name, output, error } of reports)
      log.info(
        { hook: name, phase, vm: variables.BACKUP_VM, output },
        error?.message ?? 'a backup hook has run',
      );
    return reports;
  }
}

const inOneLine = ({ message, cause }: ErrorInfo): string => [message, cause ?? []].flat().join(' ');

function subjectOf({ BACKUP_VM: vm, BACKUP_JOB: job = '' }: Variables): string {
  if (vm !== undefined) return `the backup of ${vm}`;
  return job === '' ? 'a requested backup' : `the job ${job}`;
}
