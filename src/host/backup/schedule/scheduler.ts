import { randomUUID } from 'node:crypto';
import type { BackupSettings } from '../../../contract/backups/backup.ts';
import { isVaultJob } from '../../../contract/backups/backup.ts';
import { folderOfPlace } from '../../../contract/backups/backupDisk.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import { coalesce } from '../../../util/queue.ts';
import { isOutForUpdate } from '../../cluster/policy/updateTurn.ts';
import {
  type BackupStatus,
  backupStatusFile,
  tasksOfPreviousAgent,
} from '../../cluster/run-files/backupStatus.ts';
import type { StatusFile } from '../../cluster/run-files/statusFile.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { JobHooks, type Membership } from '../hooks/jobHooks.ts';
import { type HookedJob, jobOfTask } from '../hooks/variables.ts';
import { admission, type Capacity } from './admission.ts';
import { readCapacity } from './capacity.ts';
import { DeletedVms } from './deletedVms.ts';
import { backupStatuses, dueNow, isSameTask, taskOf } from './due.ts';
import { LostPoints } from './lostPoints.ts';
import { BackupMemory } from './memory.ts';
import { BackupAlerts, type DamagedVm } from './news.ts';
import { OpenRestores } from './openRestores.ts';
import { type OwnVm, sortVms } from './ownVms.ts';
import { backupProblems, runsDamaged } from './problems.ts';
import { Repositories } from './repositories.ts';
import { dropRequest, readRequests } from './requests.ts';
import { RestoreJournal } from './restoreJournal.ts';
import { readBackupSettings } from './settings.ts';
import { Tasks, type TasksOptions, type TaskWork } from './tasks.ts';
import { TaskFactory } from './taskWorks.ts';
import { Vaults } from './vaults.ts';
import { Verifications } from './verifications.ts';

type NewTask = Parameters<Tasks['add']>[0];
type WorkOf = (hooks: Membership | undefined) => TaskWork;

/** Backs up the VMs of this host according to the settings of the cluster, and does what admins request. */
export class BackupScheduler {
  readonly #host: Host;
  readonly #memory: BackupMemory;
  readonly #tasks: Tasks;
  readonly #repositories: Repositories;
  readonly #display: StatusFile<BackupStatus>;
  readonly #news: BackupAlerts;
  readonly #works: TaskFactory;
  readonly #restores: OpenRestores;
  readonly #journal: RestoreJournal;
  readonly #deleted: DeletedVms;
  readonly #vaults: Vaults;
  readonly #hooks: JobHooks;
  readonly #lost: LostPoints;
  readonly #verifications = new Verifications();
  #self = '';
  #settings: BackupSettings = { repositories: [], jobs: [] };
  #capacity: Capacity = { cores: 1, freeMemory: 0, hosts: 1, onVmware: new Map() };
  #vms: OwnVm[] = [];
  /** When we began to read them, by `clock.elapsed`. */
  #vmsAt = 0;
  #passedOver: Record<string, string> = {};
  #names: Record<string, string> = {};
  #stopped = false;

  private constructor(
    host: Host,
    memory: BackupMemory,
    journal: RestoreJournal,
    left: BackupStatus['tasks'],
  ) {
    this.#journal = journal;
    this.#host = host;
    this.#memory = memory;
    this.#repositories = new Repositories(host);
    this.#display = backupStatusFile(host);
    this.#news = new BackupAlerts(host, memory);
    this.#restores = new OpenRestores(host.clock);
    this.#deleted = new DeletedVms(host);
    this.#vaults = new Vaults(host, memory);
    this.#works = new TaskFactory(host, memory, () => this.#settings);
    this.#lost = new LostPoints(host);
    const onChange = (what: 'tasks' | 'progress'): void =>
      what === 'tasks' ? void this.#show() : this.#display.progress(() => this.#shown());
    const admit: TasksOptions['admit'] = (backup, running) =>
      admission(backup, running, { ...this.#situation(), capacity: this.#capacity });
    const isUpload: TasksOptions['isUpload'] = (task) =>
      task.kind === 'copy' && isVaultJob(this.#settings, task);
    this.#tasks = new Tasks({ clock: host.clock, onChange, admit, isUpload }, left);
    this.#hooks = new JobHooks(host, memory, {
      settings: () => this.#settings,
      isUsable: (name) => this.#repositories.isUsable(name),
      lookAt: (names) => this.#lookAt(names),
      tasks: () => this.#tasks.all(),
      warn: (id, warning) => this.#tasks.warn(id, warning),
      verify: (job) => this.#verifyOne(job),
      onChange: () => onChange('tasks'),
    });
  }

  static async begin(host: Host): Promise<BackupScheduler> {
    const journal = await RestoreJournal.open(host);
    const others = (await tasksOfPreviousAgent(host)).filter(({ id }) =>
      journal.left.every((task) => task.id !== id),
    );
    const now = host.clock.now();
    const left = [...journal.left, ...others].sort((a, b) => (b.endedAt ?? now) - (a.endedAt ?? now));
    return new BackupScheduler(host, await BackupMemory.read(host), journal, left);
  }

  /** Starts what is due. Must be called every minute, and after each request. */
  async look(): Promise<void> {
    if (!(await this.#readSettings())) return;
    await this.#hooks.look();
    await this.#takeRequests();
    await this.#lookAtRestores();
    const { repositories } = this.#settings;
    for (const name of await this.#vaults.read(this.#settings)) this.#repositories.outdate(name);
    for (const place of repositories) if (this.#lost.wantsLook(place)) this.#repositories.outdate(place.name);
    await this.#survey(repositories);
    const doubtful = repositories.filter(({ name }) =>
      this.#due().some(({ job }) => job.repository === name),
    );
    // Another host may have made the backup meanwhile, above all if the VM has just come from there.
    await this.#survey(doubtful, this.#vmsAt);
    // An update would cut these tasks off, or wait for them while its VMs are shut down. They are caught up afterwards.
    const mayBegin = !(await isOutForUpdate(this.#host, this.#self));
    if (this.#stopped) return;
    for (const due of mayBegin ? this.#due() : []) {
      const task = taskOf(due);
      const isDue = (): boolean => dueNow(this.#situation()).some((each) => isSameTask(taskOf(each), task));
      void this.#begin(task, (hooks) => this.#works.of(task, isDue, hooks));
    }
    if (mayBegin && this.#tasks.isCalm) void this.#verifyOne();
    this.#vaults.advance(
      (name) => this.#copiedTo(name),
      async () => (this.#stopped ? undefined : await this.#show()),
    );
    // A clone would keep a hook from unmounting its repository.
    const staysOn = repositories.filter(({ name }) => !this.#hooks.switches(name));
    void this.#works.cloning.advance(() =>
      this.#tasks.isCalm && !this.#stopped ? { ...this.#settings, repositories: staysOn } : undefined,
    );
    await this.#afterBackup();
    await this.#deleted.look(
      repositories.map(({ name, folder }) => ({ folder, users: this.#repositories.usersOf(name).uuids })),
    );
  }

  /** Starts what admins request at once, even while `look` still waits for a repository that hangs. */
  async takeRequests(): Promise<void> {
    if (await this.#readSettings()) await this.#takeRequests();
  }

  cancel(id: string): void {
    this.#tasks.cancel(id);
  }

  /** Resolves when this host runs no backup task any more. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#works.cloning.cancel();
    this.#vaults.stop();
    const { isIdle } = this.#tasks;
    const ended = this.#tasks.stop();
    await Promise.all([ended, this.#hooks.stop(ended)]);
    // The next agent takes a task that is still shown as running for interrupted.
    if (!isIdle) await this.#show();
    await this.#works.logbook.write();
  }

  /**
   * Copies the disks of VMs that still run from a restore point, whether they were started here or came from
   * another host.
   */
  async #lookAtRestores(): Promise<void> {
    const at = this.#host.clock.elapsed();
    const { own: vms, passedOver } = await sortVms(this.#host);
    const before = new Set(this.#vms.map(({ uuid }) => uuid));
    // What we remember of a VM that has arrived ends when it left, and other hosts have backed it up since.
    if (vms.some(({ uuid }) => !before.has(uuid))) this.#repositories.expire(at);
    this.#vms = vms;
    this.#passedOver = passedOver;
    this.#names = Object.fromEntries(
      this.#settings.jobs
        .flatMap((job) => (job.vms.kind === 'only' ? job.vms.vms : []))
        .flatMap((uuid) => {
          const name =
            vms.find((vm) => vm.uuid === uuid)?.name ?? this.#repositories.nameOf(uuid) ?? this.#names[uuid];
          return name === undefined ? [] : [[uuid, name]];
        }),
    );
    this.#vmsAt = at;
    const { repositories } = this.#settings;
    for (const open of this.#restores.due({ vms, at }, repositories, (name) =>
      this.#repositories.usersOf(name),
    )) {
      const { vm, folder } = open;
      const repository =
        repositories.find((each) => folderOfPlace(each.folder) === folderOfPlace(folder))?.name ?? folder;
      const task = { kind: 'finish-restore' as const, vm: { uuid: vm.uuid, name: vm.name }, repository };
      if (this.#tasks.has(task)) continue;
      void this.#begin(task, () => this.#works.finishRestore(open, this.#restores));
    }
  }

  #survey(repositories: BackupSettings['repositories'], newerThan?: number): Promise<void> {
    return this.#repositories.look(
      repositories,
      async (place, survey, since) => {
        const { name } = place;
        if (survey === undefined)
          return this.#hooks.switches(name) ? undefined : await this.#lost.foundNone(place, since);
        const uuids = this.#vms.map(({ uuid }) => uuid);
        await this.#memory.learn(name, survey, uuids, since);
        await this.#lost.found(place, survey, since, this.#memory.emptied(name, survey, this.#vms));
      },
      newerThan,
    );
  }

  async #lookAt(names: readonly string[]): Promise<void> {
    for (const name of names) this.#repositories.outdate(name);
    if (!this.#stopped)
      await this.#survey(this.#settings.repositories.filter(({ name }) => names.includes(name)));
  }

  /** Resolves when the task has ended. */
  async #add(task: NewTask, workOf: WorkOf, id: string = randomUUID()): Promise<void> {
    const job = jobOfTask(this.#settings, task);
    const hooks = job && this.#hooks.join(job, id);
    await this.#tasks.add(task, workOf(hooks), id);
    hooks?.leave();
  }

  async #begin(task: NewTask, workOf: WorkOf): Promise<void> {
    await this.#add(task, workOf);
    if (isVaultJob(this.#settings, task)) this.#repositories.outdate(task.repository);
    await this.#afterBackup();
  }

  /** Resolves with true when it has ended, and with false if none is due. `only`: in the repository of this job. */
  async #verifyOne(only?: HookedJob): Promise<boolean> {
    const isUsable = (name: string): boolean =>
      !this.#stopped && name === (only?.repository ?? name) && this.#repositories.isUsable(name);
    const due = this.#verifications.take(this.#situation(), this.#host.clock.elapsed(), isUsable);
    if (due === undefined) return false;
    const { vm, job, point } = due;
    const task = { kind: 'verify' as const, vm, repository: job.repository };
    await Promise.all([
      this.#begin(task, () => this.#works.verifyWeekly(vm, job.repository, point)),
      job.verify === 'boot'
        ? this.#begin({ ...task, kind: 'test-boot' }, () => this.#works.testBoot(vm, job.repository, point))
        : undefined,
    ]);
    return true;
  }

  #due(): ReturnType<typeof dueNow> {
    // A hook may mount the repository, or wake its server.
    const isUsable = (name: string): boolean => this.#hooks.phases.exist || this.#repositories.isUsable(name);
    return dueNow(this.#situation()).filter(
      (due) =>
        isUsable(due.job.repository) &&
        isUsable(due.job.from ?? due.job.repository) &&
        !this.#tasks.has(taskOf(due)),
    );
  }

  /** Undefined if the repository cannot be used. */
  #copiedTo(repository: string): string[] | undefined {
    if (!this.#repositories.isUsable(repository)) return undefined;
    return backupStatuses(this.#situation()).flatMap((vm) => (vm.repository === repository ? vm.uuid : []));
  }

  #situation(): Parameters<typeof dueNow>[0] {
    return {
      settings: this.#settings,
      vms: this.#vms,
      known: (repository, uuid) => this.#memory.known(repository, uuid),
      now: this.#host.clock.now(),
    };
  }

  /** False while the cluster engine is down: we then cannot know which other host looks after these VMs. */
  async #readSettings(): Promise<boolean> {
    try {
      this.#self = await nodeNameOf(this.#host);
      this.#settings = (await readBackupSettings(this.#host)).settings;
      if (this.#settings.repositories.length > 0) this.#capacity = await readCapacity(this.#host);
      await this.#hooks.phases.read();
      this.#tasks.advance();
      return !this.#stopped;
    } catch (error) {
      if (toErrorInfo(error).kind !== 'unreachable') throw error;
      return false;
    }
  }

  /** Two calls at once would begin each request twice. */
  readonly #takeRequests = coalesce(async () => {
    const asked = await readRequests(this.#host);
    await this.#learnRepositories(
      asked.flatMap(({ request }) => (request.kind === 'import' ? [] : request.repository)),
    );
    // The next agent takes them.
    if (this.#stopped) return;
    const known = new Set(this.#tasks.all().map(({ id }) => id));
    for (const { id, request, by } of asked.filter((each) => !known.has(each.id))) {
      const { kind, vm } = request;
      const task =
        request.kind === 'import'
          ? { kind: 'restore' as const, repository: request.from.path, isImport: true }
          : { kind: request.kind, repository: request.repository };
      const ended = this.#add({ ...task, vm, by }, (hooks) => this.#works.of(request, undefined, hooks), id);
      void ended.then(async () => {
        const hasFailed = this.#tasks.all().some((each) => each.id === id && each.state === 'failed');
        if (hasFailed || isVaultJob(this.#settings, task)) this.#repositories.outdate(task.repository);
        if (kind === 'restore' && !this.#stopped) {
          // If libvirt does not answer, the next `look` does it.
          await this.#lookAtRestores().catch(() => undefined);
          await this.#survey(this.#settings.repositories);
          if (this.#stopped) return;
        }
        await this.#afterBackup();
        // An admin who sees the task fail must not find its repository shown as available.
        if (hasFailed && !this.#stopped) await this.#survey(this.#settings.repositories);
        if (hasFailed && !this.#stopped) await this.#show();
      });
    }
    // From then on, the next agent knows these tasks. It must not begin a restore again.
    await this.#show();
    for (const { id } of asked) await dropRequest(this.#host, id);
  });

  /**
   * An admin may have added a repository on another host just before the request. This host then learns of it a
   * moment later.
   */
  async #learnRepositories(names: readonly string[]): Promise<void> {
    const isKnown = (name: string): boolean =>
      this.#settings.repositories.some((repository) => repository.name === name);
    for (let attempt = 0; attempt < 5 && !this.#stopped && !names.every(isKnown); attempt++) {
      if (attempt > 0) await this.#host.clock.sleep(1000);
      await this.#readSettings();
    }
  }

  /** Updates the logbook and the consoles, and notifies admins if needed. */
  async #afterBackup(): Promise<void> {
    if (!this.#stopped) {
      this.#works.logbook.observe(this.#shown(), (task) => this.#tasks.has(task));
      await this.#works.logbook.save(!this.#tasks.isCalm);
    }
    await this.#show();
    const here = this.#vms.map(({ uuid }) => uuid);
    await this.#news.tell(this.#self, { here, vms: this.#shown().vms, damaged: this.#damagedVms() });
  }

  async #show(): Promise<void> {
    this.#host.backupWork.expectBackups?.(this.#tasks.openBackups);
    await Promise.all([
      this.#display.show(this.#shown()),
      this.#journal.save(this.#tasks.all(), this.#stopped),
    ]);
  }

  #shown(): BackupStatus {
    const vms = backupStatuses(this.#situation()).map((vm) => this.#repositories.explained(vm));
    const repositories = this.#repositories
      .views(this.#settings.repositories, (id) => this.#memory.usesOf(id))
      .map((view) => this.#vaults.shown(view));
    return {
      repositories,
      vms,
      passedOver: this.#passedOver,
      names: this.#names,
      hooks: this.#hooks.phases.hooks,
      tasks: this.#tasks.all(),
      loggedAt: this.#works.logbook.changedAt,
      problems: [
        ...backupProblems(
          this.#self,
          vms,
          repositories.filter(({ id, name }) => id !== undefined || !this.#hooks.switches(name)),
        ),
        ...this.#hooks.phases.problems(this.#self),
        ...this.#lost.problems(this.#settings.repositories),
        ...this.#restores.problems(this.#self),
        ...this.#vaults.problems(),
        ...this.#damagedVms().map(({ name, damage }) => runsDamaged(this.#self, name, damage)),
      ],
    };
  }

  #damagedVms(): DamagedVm[] {
    return this.#vms.flatMap(({ uuid, name, damage }) =>
      damage === undefined ? [] : [{ uuid, name, damage }],
    );
  }
}
