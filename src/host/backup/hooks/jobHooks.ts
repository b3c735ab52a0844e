import type { BackupSettings } from '../../../contract/backups/backup.ts';
import type { BackupTask } from '../../../contract/backups/backupStatus.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { oneAtATime } from '../../../util/queue.ts';
import { aborted } from '../../../util/time.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { HookStore } from './hookMemory.ts';
import { type Owed, Phases } from './phases.ts';
import { RepositoryUsers } from './repositoryUsers.ts';
import {
  type HookedJob,
  jobVariables,
  type Outcome,
  outcomeOf,
  outcomeOfTask,
  outcomeVariables,
  type Variables,
  vmVariables,
  worstOf,
} from './variables.ts';

/** What the hooks need of the scheduler. */
export interface Surroundings {
  settings(): BackupSettings;
  /** Whether the last look at this repository succeeded. */
  isUsable(repository: string): boolean;
  /** Looks at these repositories now. */
  lookAt(repositories: readonly string[]): Promise<void>;
  /** The tasks of this host. */
  tasks(): readonly BackupTask[];
  warn(task: string, warning: string): void;
  /**
   * Starts a verification that is due for this job, and resolves with true when it has ended. False if none
   * is due.
   */
  verify(job: HookedJob): Promise<boolean>;
  /** `problems` may have changed. */
  onChange(): void;
}

export interface HookedTask {
  signal: AbortSignal;
  onProgress: (progress: { waitsFor: string | undefined }) => void;
}

/** The part of one task in the run of its job. */
export interface Membership {
  /** Resolves when the phase `before-job` has succeeded. The first task that asks begins it. */
  opened(task: HookedTask): Promise<void>;
  /** Runs the backup of one VM between its two phases. */
  aroundVm<T extends { point: { name: string } }>(
    vm: { name: string; uuid: string },
    task: HookedTask,
    work: () => Promise<T>,
  ): Promise<T>;
  /** Must be called once, when the task has ended. The last one begins the phase `after-job`. */
  leave(): void;
}

/** One run of a job on this host: from when its first task is queued until its last one has ended. */
interface Run {
  job: HookedJob;
  members: number;
  outcomes: Outcome[];
  /** ID of the task that has ended last. It shows what fails after the job. */
  lastTask?: string;
  stop: AbortController;
  opening?: Promise<void>;
  owed?: Owed;
}

const repositoriesOf = ({ repository, from }: HookedJob): string[] => [repository, from ?? []].flat();

/** Runs the hooks of this host around its jobs and the backups of their VMs. */
export class JobHooks {
  readonly phases: Phases;
  readonly #host: Host;
  readonly #users: RepositoryUsers;
  readonly #around: Surroundings;
  readonly #runs = new Set<Run>();
  readonly #closing = new Set<Promise<void>>();
  /** One job must not switch a repository off while another switches it on. */
  readonly #inTurn = oneAtATime();
  #left: Owed[];

  constructor(host: Host, store: HookStore, around: Surroundings) {
    this.#host = host;
    this.#users = new RepositoryUsers(host);
    this.#around = around;
    this.phases = new Phases(host, store);
    this.#left = [...(store.hooks.owed ?? [])].reverse();
  }

  /** Call this every minute. It also begins the closing phases that the last agent has left. */
  async look(): Promise<void> {
    for (const owed of this.#left.splice(0))
      this.#track(this.#inTurn(() => this.#close(owed, { result: 'interrupted' })));
    // A restore on this host needs the repository too.
    if (this.phases.exist || this.#users.isAnnounced) await this.#announce();
  }

  /**
   * True if the hooks switch this repository on and off, so that it is normal not to reach it between jobs.
   */
  switches(repository: string): boolean {
    return this.phases.exist && this.#users.switched.includes(repository);
  }

  /** `id`: of the task. Undefined if this host has no hooks. */
  join(job: HookedJob, id: string): Membership | undefined {
    if (!this.phases.exist) return undefined;
    const isOpen = (run: Run): boolean =>
      run.members > 0 && run.job.name === job.name && run.job.repository === job.repository;
    const run = [...this.#runs].find(isOpen) ?? {
      job,
      members: 0,
      outcomes: [],
      stop: new AbortController(),
    };
    this.#runs.add(run);
    run.members++;
    return {
      opened: async ({ signal, onProgress }) => {
        if (run.opening === undefined) onProgress({ waitsFor: 'The hooks before the job are running.' });
        run.opening ??= this.#inTurn(() => this.#open(run));
        await Promise.race([run.opening, aborted(signal)]);
        if (signal.aborted) throw new MinimeError({ kind: 'cancelled', message: 'The task was cancelled.' });
        onProgress({ waitsFor: undefined });
      },
      aroundVm: (vm, task, work) =>
        this.#aroundVm({ ...run.owed?.variables, ...vmVariables(vm) }, { ...task, id }, work),
      leave: () => {
        const task = this.#around.tasks().find((each) => each.id === id);
        if (task !== undefined) run.outcomes.push(outcomeOfTask(task));
        run.lastTask = id;
        if (--run.members === 0) this.#track(this.#end(run));
      },
    };
  }

  /** `tasksEnded`: resolves when no task is left. Hooks that are cut off are run again by the next agent. */
  async stop(tasksEnded: Promise<void>): Promise<void> {
    if (this.#runs.size === 0 && this.#closing.size === 0) return;
    await this.phases.stop(tasksEnded.then(() => Promise.all(this.#closing)));
  }

  async #open(run: Run): Promise<void> {
    const around = this.#around;
    const { signal } = run.stop;
    signal.throwIfAborted();
    const used = repositoriesOf(run.job);
    const variables = jobVariables(await nodeNameOf(this.#host), run.job, around.settings());
    await this.#announce();
    // One that another job or host has switched on tells nothing about the hooks.
    const wasOff = used.filter((name) => !around.isUsable(name));
    run.owed = await this.phases.owe('after-job', variables);
    try {
      await this.phases.open('before-job', variables, { signal });
      // Another host may have made the backups while this one could not look.
      await around.lookAt(wasOff);
    } finally {
      for (const name of wasOff) await this.#users.noteSwitched(name, around.isUsable(name));
    }
  }

  async #end(run: Run): Promise<void> {
    const around = this.#around;
    const { job } = run;
    run.stop.abort();
    await run.opening?.catch(() => undefined);
    // It can be verified only now.
    while (run.owed !== undefined && this.switches(job.repository) && (await around.verify(job)));
    await this.#inTurn(async () => {
      this.#runs.delete(run);
      if (run.owed !== undefined) await this.#close(run.owed, worstOf(run.outcomes), run);
    });
  }

  /** `run`: undefined if the last agent has left this phase. */
  async #close(owed: Owed, outcome: Outcome, run?: Run): Promise<void> {
    const around = this.#around;
    const used = repositoriesOf(run?.job ?? { name: '', repository: owed.variables.BACKUP_REPOSITORY ?? '' });
    const use = owed.phase === 'after-job' && { BACKUP_IN_USE: await this.#whereUsed(used) };
    const wasOn = used.filter((name) => around.isUsable(name));
    const warnings = await this.phases.close(owed, { ...outcomeVariables(outcome), ...use });
    for (const warning of warnings) around.warn(run?.lastTask ?? '', warning);
    await around.lookAt(wasOn);
    for (const name of wasOn) if (!around.isUsable(name)) await this.#users.noteSwitched(name, true);
  }

  async #aroundVm<T extends { point: { name: string } }>(
    variables: Variables,
    { id, signal, onProgress }: HookedTask & { id: string },
    work: () => Promise<T>,
  ): Promise<T> {
    const onStart = (name: string): void => onProgress({ waitsFor: `The hook ${name} is running.` });
    const owed = await this.phases.owe('after-vm', variables);
    let outcome: Variables = {};
    try {
      await this.phases.open('before-vm', variables, { signal, onStart });
      onProgress({ waitsFor: undefined });
      const made = await work();
      outcome = { ...outcomeVariables({ result: 'done' }), BACKUP_POINT: made.point.name };
      return made;
    } catch (error) {
      outcome = outcomeVariables(outcomeOf(error, signal));
      throw error;
    } finally {
      for (const warning of await this.phases.close(owed, outcome, onStart)) this.#around.warn(id, warning);
    }
  }

  #usedHere(): string[] {
    return [
      ...[...this.#runs].flatMap(({ job }) => repositoriesOf(job)),
      ...this.#around.tasks().flatMap(({ endedAt, repository }) => (endedAt === undefined ? repository : [])),
    ];
  }

  #announce(): Promise<string[] | undefined> {
    return this.#users.announce(this.#usedHere());
  }

  /** A cluster that does not answer may use them. */
  async #whereUsed(repositories: readonly string[]): Promise<'here' | 'elsewhere' | 'no'> {
    const elsewhere = (await this.#announce()) ?? repositories;
    const isWanted = (name: string): boolean => repositories.includes(name);
    return this.#usedHere().some(isWanted) ? 'here' : elsewhere.some(isWanted) ? 'elsewhere' : 'no';
  }

  #track(closing: Promise<void>): void {
    const tracked: Promise<void> = closing
      .catch((error: unknown) => this.#host.log.error({ error }, 'cannot run the hooks after a job'))
      .then(() => {
        this.#closing.delete(tracked);
        this.#around.onChange();
      });
    this.#closing.add(tracked);
  }
}
