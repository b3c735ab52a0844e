import {
  type BackupJob,
  type BackupSettings,
  backupOptionsSchema,
  isVaultJob,
  type RepositorySettings,
  type Retention,
} from '../../../contract/backups/backup.ts';
import type { BackupRequest } from '../../../contract/backups/backupRequest.ts';
import type { BackupWorkParams, BackupWorkResult } from '../../../contract/backups/backupWork.ts';
import { isChosen } from '../../../contract/backups/chosenVms.ts';
import { backupDefaults } from '../../../contract/backups/defaults.ts';
import { replacesVm } from '../../../contract/backups/restoreTarget.ts';
import { widest } from '../../../contract/backups/retention.ts';
import { vaultNameOf } from '../../../contract/backups/vault.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { minuteMs } from '../../../util/units.ts';
import { backupWarningsMessage, olderPointsDamagedMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { seenGeneration } from '../../copies/order.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { Membership } from '../hooks/jobHooks.ts';
import { gapsText } from '../restore/gaps.ts';
import { CloningAhead } from './cloningAhead.ts';
import type { BackedUpVm } from './due.ts';
import { LogbookWriter } from './logbookWriter.ts';
import type { BackupMemory } from './memory.ts';
import type { OpenRestore, OpenRestores } from './openRestores.ts';
import { type OwnVm, ownVms } from './ownVms.ts';
import { endOfRound, lastDue, nextDue } from './schedule.ts';
import type { TaskWork } from './tasks.ts';
import { type WaitingTask, whenItsTurn } from './waiting.ts';
import {
  backedUpText,
  cannotStart,
  copiedText,
  doesNotBoot,
  finishedText,
  HasMoved,
  IsRestored,
  imagesText,
  importedText,
  noCopiedPoints,
  notDue,
  restoredText,
  sentText,
  verifiedText,
} from './words.ts';

/** VMs take turns at a vault. The first of each round is short, so daily changes do not wait for full copies. */
const turnMs = 60 * minuteMs;
const firstTurnMs = 10 * minuteMs;

/** The work of each kind of backup task. It uses the current settings, also after it has waited. */
export class TaskFactory {
  /** What backups and copies leave for later. */
  readonly cloning: CloningAhead;
  readonly logbook: LogbookWriter;
  readonly #host: Host;
  readonly #memory: BackupMemory;
  readonly #settings: () => BackupSettings;

  constructor(host: Host, memory: BackupMemory, settings: () => BackupSettings) {
    this.cloning = new CloningAhead(host);
    this.logbook = new LogbookWriter(host, settings);
    this.#host = host;
    this.#memory = memory;
    this.#settings = settings;
  }

  /** `isDue`: for scheduled work, which may wait for hours until it begins. `hooks`: for backups and copies. */
  of(request: BackupRequest, isDue?: () => boolean, hooks?: Membership): TaskWork {
    if (request.kind === 'import') return this.#import({ ...request.from, newUuid: request.vm.uuid });
    const { vm, repository } = request;
    switch (request.kind) {
      case 'back-up':
        return this.#noting(request, this.#backUp(vm, repository, isDue, hooks), hooks);
      case 'copy': {
        const copy = isVaultJob(this.#settings(), request)
          ? this.#copyToVault(vm, repository, isDue)
          : this.#copy(vm, repository, isDue);
        return this.#noting(request, copy, hooks);
      }
      case 'verify':
        return this.#verify(vm, repository, request.point === undefined ? {} : { point: request.point });
      case 'test-boot':
        return this.testBoot(vm, repository, request.point);
      case 'restore': {
        // Asked now: the task may wait for hours.
        const absent = this.#host.hypervisor.vms().then(
          (all) => all.every(({ uuid }) => uuid !== vm.uuid) || undefined,
          () => undefined,
        );
        const { point, to } = request;
        const seen =
          request.generation ??
          absent.then((isAbsent) =>
            isAbsent && replacesVm(to) ? seenGeneration(this.#host, vm) : undefined,
          );
        return async (signal, onProgress) => {
          const params = {
            folder: this.#folderOf(repository),
            vm: vm.uuid,
            point,
            to,
            wasAbsent: to.kind === 'in-place' ? await absent : undefined,
            generation: await seen,
          };
          const restored = await this.#host.backupWork.do('restore', params, { signal, onProgress });
          const text = to.kind === 'images' ? imagesText : restoredText;
          const where = to.kind === 'vmware' ? to.host : await nodeNameOf(this.#host);
          const done = [text(restored, where), ...(restored.notes ?? [])].join(' ');
          if (restored.gaps !== undefined)
            throw new MinimeError({
              kind: 'storage',
              message: `${restored.vm.name} is restored, but not completely.`,
              cause: gapsText(restored.gaps).join(' '),
              remedy: [done, ...(restored.obstacles ?? [])].join(' '),
            });
          if (restored.obstacles === undefined) return done;
          throw cannotStart(restored.vm.name, restored.obstacles, done);
        };
      }
    }
  }

  #import(params: BackupWorkParams<'import'>): TaskWork {
    return async (signal, onProgress) =>
      importedText(
        await this.#host.backupWork.do('import', params, { signal, onProgress }),
        await nodeNameOf(this.#host),
      );
  }

  /** Remembers whether the VM boots only if `point` is its latest one. */
  testBoot(vm: BackedUpVm, repository: string, point: string): TaskWork {
    const subject = { kind: 'test-boot', vm, repository } as const;
    return this.logbook.watch(subject, async (signal, onProgress) => {
      const of = { folder: this.#folderOf(repository), vm: vm.uuid, point };
      const { outcome, text } = await this.#host.backupWork.do('test-boot', of, { signal, onProgress });
      const hasFailed = outcome === 'failed';
      const isLast = point === this.#memory.known(repository, vm.uuid).last?.name;
      if (isLast) await this.#memory.bootTested(repository, vm.uuid, hasFailed ? text : undefined);
      if (hasFailed) throw doesNotBoot(vm.name, text);
      this.logbook.count(subject, outcome === 'booted' ? 'passed' : 'unclear');
      return text;
    });
  }

  /** Verifies this point, the latest one, and the one whose last verification was longest ago. */
  verifyWeekly(vm: BackedUpVm, repository: string, point: string): TaskWork {
    return this.#verify(vm, repository, { point, andOldest: true });
  }

  finishRestore({ vm, folder }: OpenRestore, restores: OpenRestores): TaskWork {
    return async (signal, onProgress) => {
      const params = { folder, vm: vm.uuid };
      const result = await restores.noting(vm, () =>
        this.#host.backupWork.do('finish-restore', params, { signal, onProgress }),
      );
      return finishedText(vm.name, result);
    };
  }

  /**
   * `point`: undefined to verify all points of the VM. Remembers the result only of the latest one, even if there
   * is a newer one at the end: a verification may take longer than the time between two backups.
   */
  #verify(
    vm: BackedUpVm,
    repository: string,
    what: Pick<BackupWorkParams<'verify'>, 'point' | 'andOldest'>,
  ): TaskWork {
    const { point } = what;
    const latest = (): string | undefined => this.#memory.known(repository, vm.uuid).last?.name;
    const subject = { kind: 'verify', vm, repository } as const;
    return this.logbook.watch(subject, async (signal, onProgress) => {
      const last = latest();
      const params = { folder: this.#folderOf(repository), vm: vm.uuid, ...what };
      const found = await this.#host.backupWork.do('verify', params, { signal, onProgress });
      const damage = found.problems.find((each) => each.point === last)?.problem;
      if (point === undefined || point === last)
        await this.#memory.verified(repository, vm.uuid, { damage, isLatest: last === latest() });
      const older = found.problems.filter((each) => each.point !== last).map(({ problem }) => problem);
      // Damage of the latest point stays on the Overview. An admin may never look at the result of this task.
      if (what.andOldest === true && older.length > 0)
        notifyInBackground(this.#host, olderPointsDamagedMessage(vm.name, repository, older));
      const text = verifiedText(found);
      if (found.points > 0) this.logbook.count(subject, 'passed');
      return text;
    });
  }

  #backUp(vm: BackedUpVm, repository: string, isDue?: () => boolean, hooks?: Membership): TaskWork {
    return async (signal, onProgress, stepAside) => {
      const waiting = { vm, repository, signal, onProgress, stepAside };
      const result = await this.#inTurn(waiting, async () => {
        const { runsFrom } = await this.#mustBeDue(vm, isDue);
        if (runsFrom !== undefined) throw new IsRestored(vm.name);
        const jobs = this.#jobsOf(vm, repository);
        const options = backupOptionsSchema.safeParse(jobs.find(({ from }) => from === undefined)).data;
        const to = this.#repository(repository);
        const params = {
          folder: to.folder,
          vm: vm.uuid,
          ...options,
          ...limitsOf(to, options?.limit),
          ...(jobs.length === 0 ? {} : pruningOf(jobs)),
          recovery: { jobs: jobs.filter(({ from }) => from === undefined), rank: await this.#rankOf(vm) },
        };
        const backUp = () => this.#host.backupWork.do('back-up', params, { signal, onProgress });
        return await (hooks?.aroundVm(vm, { signal, onProgress }, backUp) ?? backUp());
      });
      await this.#memory.succeeded(repository, vm.uuid, {
        last: result.point,
        points: result.points,
        read: result.read,
        held: result.held,
      });
      this.logbook.notePoint({ kind: 'back-up', vm, repository }, result.point);
      this.#afterNewPoint(vm, repository, result);
      return backedUpText(result);
    };
  }

  #afterNewPoint(vm: BackedUpVm, repository: string, result: BackupWorkResult<'back-up' | 'copy'>): void {
    if (result.warnings !== undefined) {
      const lines = [...result.warnings, `The restore point is in ${repository}.`];
      notifyInBackground(this.#host, backupWarningsMessage(vm.name, lines));
    }
    if (result.isSlowToClone) this.cloning.add(repository, vm.uuid);
  }

  async #rankOf({ uuid }: BackedUpVm): Promise<number | undefined> {
    const { policy } = await policyForFailover(this.#host);
    const rank = policy.tiers.flatMap(({ vms }) => vms).indexOf(uuid);
    return rank < 0 ? undefined : rank;
  }

  /**
   * The VM may have moved while its task waited, or the move may be why it was busy. What is here is then an old copy.
   */
  async #mustBeDue({ uuid, name }: BackedUpVm, isDue?: () => boolean): Promise<OwnVm> {
    const vm = (await ownVms(this.#host, uuid)).find((each) => each.uuid === uuid);
    if (vm === undefined) throw new HasMoved(name);
    if (isDue?.() === false) throw notDue(name);
    return vm;
  }

  #copy(vm: BackedUpVm, repository: string, isDue?: () => boolean): TaskWork {
    return async (signal, onProgress, stepAside) => {
      const waiting = { vm, repository, signal, onProgress, stepAside };
      const result = await this.#inTurn(waiting, async () => {
        // Its new host makes the copy then, and may have begun.
        if (isDue !== undefined) await this.#mustBeDue(vm, isDue);
        const jobs = this.#jobsOf(vm, repository);
        const { from, limit } = jobs.find((job) => job.from !== undefined) ?? {};
        if (from === undefined) throw noCopiedPoints(vm.name, repository);
        const to = this.#repository(repository);
        const params = {
          folder: this.#folderOf(from),
          vm: vm.uuid,
          toFolder: to.folder,
          ...limitsOf(to, limit),
          ...pruningOf(jobs),
        };
        return await this.#host.backupWork.do('copy', params, { signal, onProgress });
      });
      const { point: last, points, held } = result;
      await this.#memory.succeeded(repository, vm.uuid, {
        last,
        points,
        held,
        copiedAt: this.#host.clock.now(),
      });
      this.#afterNewPoint(vm, repository, result);
      return copiedText(result);
    };
  }

  #copyToVault(vm: BackedUpVm, repository: string, isDue?: () => boolean): TaskWork {
    const { clock, backupWork } = this.#host;
    const queuedAt = clock.now();
    return async (signal, onProgress, stepAside) => {
      const result = await this.#inTurn({ vm, repository, signal, onProgress, stepAside }, async () => {
        if (isDue !== undefined) await this.#mustBeDue(vm, isDue);
        const jobs = this.#jobsOf(vm, repository);
        const job = jobs.find((each) => endOfRound(each.schedule, queuedAt) > clock.now()) ?? jobs[0];
        if (job?.from === undefined) throw noCopiedPoints(vm.name, repository);
        const [now, end] = [clock.now(), endOfRound(job.schedule, queuedAt)];
        if (isDue !== undefined && now >= end) throw notDue(vm.name);
        const hadTurn = (this.#memory.known(repository, vm.uuid).copiedAt ?? 0) >= lastDue(job.schedule, now);
        const params = {
          folder: this.#folderOf(job.from),
          vm: vm.uuid,
          name: vaultNameOf(this.#folderOf(repository)),
          limit: job.limit,
          pauseAt: isDue === undefined ? now + turnMs : Math.min(end, now + (hadTurn ? turnMs : firstTurnMs)),
          nextAt: nextDue(job.schedule, now),
          isCheckedDaily: isDue !== undefined,
        };
        return await backupWork.do('copy-to-vault', params, { signal, onProgress });
      });
      const { point: last, points, unfinished } = result;
      await this.#memory.succeeded(repository, vm.uuid, { last, points, unfinished, copiedAt: queuedAt });

      return sentText(result, clock.now());
    };
  }

  /** Wraps `work` so that a failure, and its reason, is remembered for this VM and repository. */
  #noting(
    { kind, vm, repository }: { kind: 'back-up' | 'copy'; vm: BackedUpVm; repository: string },
    work: TaskWork,
    hooks?: Membership,
  ): TaskWork {
    return this.logbook.watch({ kind, vm, repository }, async (signal, onProgress, stepAside) => {
      try {
        if (hooks !== undefined) await hooks.opened({ signal, onProgress });
        return await work(signal, onProgress, stepAside);
      } catch (error) {
        const info = toErrorInfo(error);
        if (info.kind !== 'cancelled')
          await this.#memory.failed(repository, vm.uuid, info, info.kind !== 'busy');
        throw error;
      }
    });
  }

  async #inTurn<T>(
    { repository, ...task }: WaitingTask & { repository: string },
    work: () => Promise<T>,
  ): Promise<T> {
    await this.cloning.untilDone(repository, task.vm.uuid, task.signal);
    return await whenItsTurn({ ...task, host: this.#host, target: () => this.#repository(repository) }, work);
  }

  #jobsOf(vm: BackedUpVm, repository: string): BackupJob[] {
    return this.#settings().jobs.filter((job) => job.repository === repository && isChosen(job.vms, vm));
  }

  #folderOf(repository: string): string {
    return this.#repository(repository).folder;
  }

  /** Throws `not-found` if it was removed from the settings. */
  #repository(repository: string): RepositorySettings {
    const found = this.#settings().repositories.find(({ name }) => name === repository);
    if (found !== undefined) return found;
    throw new MinimeError({
      kind: 'not-found',
      message: `There is no backup repository ${repository} any more.`,
      remedy: 'Look at the repositories under Backups.',
    });
  }
}

/** Of several jobs, the most careful one counts. */
const pruningOf = (
  jobs: readonly BackupJob[],
): { retention: Retention; prunesOthers: boolean | undefined } => ({
  retention: widest(jobs.map(({ retention }) => retention)),
  prunesOthers: [false, undefined, true].find((choice) =>
    jobs.some(({ prunesOthers }) => prunesOthers === choice),
  ),
});

/** `limit`: that of the job. Each backup gets an equal share of the rate that the repository allows. */
function limitsOf(
  { atOnce = backupDefaults.maxConcurrent, limit: together = 0, compress }: RepositorySettings,
  limit = backupDefaults.limit,
): { limit: number; atOnce: number; compress: boolean | undefined } {
  const limits = [limit, Math.ceil(together / atOnce)].filter((rate) => rate > 0);
  return { limit: limits.length === 0 ? 0 : Math.min(...limits), atOnce, compress };
}
