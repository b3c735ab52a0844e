import { randomUUID } from 'node:crypto';
import type { BackupTask } from '../../../contract/backups/backupStatus.ts';
import type { WorkProgress } from '../../../contract/backups/backupWork.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import type { Clock } from '../../ports/clock.ts';
import { staysText } from '../restore/unfinishedImages.ts';
import { type Admission } from './admission.ts';

/** `waitsFor`: why the task does not make progress now; undefined once that is over. */
export type TaskProgress = WorkProgress | { waitsFor: string | undefined };

/**
 * Lets tasks for other repositories run during `wait`. Resolves when there is room for this one again. Rejects if `wait`
 * does, or if the task is cancelled.
 */
export type StepAside = (wait: () => Promise<void>) => Promise<void>;

/** Does the work of a task. Resolves with its result as a sentence. */
export type TaskWork = (
  signal: AbortSignal,
  onProgress: (progress: TaskProgress) => void,
  stepAside: StepAside,
) => Promise<string>;

export interface TasksOptions {
  clock: Clock;
  /** Called on every change. `progress`: only the progress of a task has changed. */
  onChange: (what: 'tasks' | 'progress') => void;
  /** Whether a backup may begin beside those that run. */
  admit: (backup: BackupTask, running: readonly BackupTask[]) => Admission;
  /** True for a copy to a vault. It may take days, so it holds up only other copies to that vault. */
  isUpload?: (task: BackupTask) => boolean;
}

type NewTask = Pick<BackupTask, 'kind' | 'vm' | 'repository' | 'isImport' | 'by'>;

interface Entry {
  task: BackupTask;
  work: TaskWork;
  stop: AbortController;
  over: Promise<void>;
  ended: () => void;
  /** Present while it only waits and holds up no other repository. `goOn`: called when it may continue. */
  aside?: { goOn?: () => void };
}

const lanes: readonly (readonly (BackupTask['kind'] | 'import')[])[] = [
  ['back-up'],
  ['copy'],
  ['verify', 'test-boot'],
  ['restore'],
  ['finish-restore'],
  ['import'],
];
/** Number of ended tasks to keep. */
const keptTasks = 30;
const rateMs = 5000;

/**
 * The backup tasks of this host. Except for backups, those of one kind run one at a time. While one waits for a busy
 * repository, those for other repositories run. Verifications run beside backups, since an admin may wait for one,
 * and so do copies, since other storage may be slow to reach. A restore waits for neither: a VM may be down until it
 * is done. Copying the disks of a VM that runs from its restore point waits for nothing.
 */
export class Tasks {
  readonly #options: TasksOptions;
  readonly #entries: Entry[] = [];
  /** Newest first. */
  #ended: BackupTask[];
  #isStopped = false;

  /** `before`: tasks of the previous agent. Those it did not finish count as interrupted. */
  constructor(options: TasksOptions, before: readonly BackupTask[]) {
    this.#options = options;
    const now = options.clock.now();
    this.#ended = before.map((task) => (task.endedAt === undefined ? interrupted(task, now) : task));
  }

  /** Waiting and running tasks, then the last that ended. Newest first. */
  all(): BackupTask[] {
    return [...this.#entries.map(({ task }) => task).reverse(), ...this.#ended];
  }

  get isIdle(): boolean {
    return this.#entries.length === 0;
  }

  /** True if nothing but uploads waits or runs. */
  get isCalm(): boolean {
    return this.#entries.every(({ task }) => this.#options.isUpload?.(task));
  }

  /** How many backups wait or run. */
  get openBackups(): number {
    return this.#entries.filter(({ task }) => task.kind === 'back-up').length;
  }

  /** True if such a task is waiting or running. */
  has({ kind, vm, repository }: Pick<BackupTask, 'kind' | 'vm' | 'repository'>): boolean {
    return this.#entries.some(
      ({ task }) => task.kind === kind && task.vm.uuid === vm.uuid && task.repository === repository,
    );
  }

  /** Resolves when the task has ended, whatever its outcome. Pass an `id` to be able to cancel it. */
  add(task: NewTask, work: TaskWork, id: string = randomUUID()): Promise<void> {
    const askedAt = this.#options.clock.now();
    let ended = (): void => undefined;
    const over = new Promise<void>((resolve) => {
      ended = resolve;
    });
    const entry = { ...task, id, state: 'waiting' as const, askedAt };
    this.#entries.push({ task: entry, work, stop: new AbortController(), over, ended });
    this.#options.onChange('tasks');
    this.advance();
    return over;
  }

  /** Adds a warning to a task, also after it has ended. */
  warn(id: string, warning: string): void {
    const task = this.all().find((each) => each.id === id);
    if (task === undefined) return;
    task.warnings = [...new Set([...(task.warnings ?? []), warning])];
    this.#options.onChange('tasks');
  }

  /** Does nothing if the task has ended. */
  cancel(id: string): void {
    const entry = this.#entries.find(({ task }) => task.id === id);
    if (entry === undefined) return;
    if (entry.task.state === 'waiting') this.#end(entry, { state: 'cancelled' });
    else entry.stop.abort();
  }

  /** Resolves when no task is running any more. */
  async stop(): Promise<void> {
    const entries = [...this.#entries];
    this.#isStopped = true;
    for (const { task } of [...entries].reverse()) this.cancel(task.id);
    await Promise.all(entries.map(({ over }) => over));
  }

  /** Begins the tasks for which there is room. Call it when `admit` may decide otherwise than before. */
  advance(): void {
    if (this.#isStopped) return;
    for (const kinds of lanes)
      for (let next = this.#next(kinds); next !== undefined; next = this.#next(kinds)) {
        const goOn = next.aside?.goOn;
        delete next.aside;
        if (goOn === undefined) void this.#run(next);
        else goOn();
      }
  }

  /** Those that have stepped aside come first: their place in the repository is waiting for them. */
  #next(kinds: (typeof lanes)[number]): Entry | undefined {
    const lane = this.#entries.filter(({ task }) =>
      kinds.includes(task.isImport === true ? 'import' : task.kind),
    );
    const running = lane.flatMap(({ task, aside }) =>
      task.state === 'running' && aside === undefined ? [task] : [],
    );
    const busy = lane.flatMap(({ task, aside }) => (aside === undefined ? [] : [task.repository]));
    const candidates = [
      ...lane.filter(({ aside }) => aside?.goOn !== undefined),
      ...lane.filter(({ task }) => task.state === 'waiting' && !busy.includes(task.repository)),
    ];
    if (running.length === 0) return candidates[0];
    const lineOf = (task: BackupTask): string =>
      this.#options.isUpload?.(task) === true ? task.repository : '';
    if (kinds.includes('copy'))
      return candidates.find(({ task }) => !running.map(lineOf).includes(lineOf(task)));
    for (const entry of kinds.includes('back-up') ? candidates : []) {
      const admission = this.#options.admit(entry.task, running);
      if (admission !== 'later') return admission === 'now' ? entry : undefined;
    }
    return undefined;
  }

  async #stepAside(entry: Entry, wait: () => Promise<void>): Promise<void> {
    const { signal } = entry.stop;
    const aside: Entry['aside'] = {};
    entry.aside = aside;
    this.advance();
    await wait();
    await new Promise<void>((resolve, reject) => {
      aside.goOn = resolve;
      signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
      if (signal.aborted) reject(signal.reason as Error);
      else this.advance();
    });
  }

  async #run(entry: Entry): Promise<void> {
    const { clock, onChange } = this.#options;
    Object.assign(entry.task, { state: 'running', startedAt: clock.now() });
    onChange('tasks');
    let counted = { at: clock.elapsed(), read: 0 };
    const onProgress = (progress: TaskProgress): void => {
      if (progress.waitsFor !== undefined || !('share' in progress)) {
        delete entry.task.rate;
        entry.task.waitsFor = progress.waitsFor;
        onChange('tasks');
        return;
      }
      const { share, read } = progress;
      delete entry.task.waitsFor;
      entry.task.share = share;
      if (progress.isMerging === true) {
        delete entry.task.rate;
        entry.task.waitsFor = 'Restore points that are no longer kept are being merged into the next ones.';
        return onChange('progress');
      }
      const spent = clock.elapsed() - counted.at;
      if (spent >= rateMs) {
        entry.task.rate = Math.round(((read - counted.read) / spent) * 1000);
        counted = { at: clock.elapsed(), read };
      }
      onChange('progress');
    };
    const stepAside: StepAside = (wait) => this.#stepAside(entry, wait);
    try {
      this.#end(entry, { state: 'done', result: await entry.work(entry.stop.signal, onProgress, stepAside) });
    } catch (error) {
      const info = toErrorInfo(error);
      const isCancelled = entry.stop.signal.aborted || info.kind === 'cancelled';
      // A restore that was cancelled too late has replaced the disks all the same, and its error says so.
      const isNews =
        entry.task.kind === 'restore' &&
        (!['cancelled', 'internal'].includes(info.kind) || info.remedy?.includes(staysText) === true);
      const why = entry.stop.signal.aborted && !isNews ? {} : { error: info };
      this.#end(entry, { state: isCancelled ? 'cancelled' : 'failed', ...why });
    }
  }

  #end(entry: Entry, outcome: Pick<BackupTask, 'state' | 'result' | 'error'>): void {
    this.#entries.splice(this.#entries.indexOf(entry), 1);
    const ended = { ...withoutProgress(entry.task), ...outcome, endedAt: this.#options.clock.now() };
    this.#ended = [ended, ...this.#ended].slice(0, keptTasks);
    this.#options.onChange('tasks');
    entry.ended();
    this.advance();
  }
}

const withoutProgress = ({
  share: _share,
  rate: _rate,
  waitsFor: _waitsFor,
  ...task
}: BackupTask): BackupTask => task;

const interrupted = (task: BackupTask, now: number): BackupTask => ({
  ...withoutProgress(task),
  state: 'failed',
  endedAt: now,
  error: {
    kind: 'tool-failed',
    message: 'It was interrupted: the agent of this host was restarted.',
    remedy:
      task.kind === 'restore'
        ? 'Start it again. From a vault, it continues in the hidden files *.partial that it has left in its folder.'
        : 'Start it again. A backup that was due is repeated automatically.',
  },
});
