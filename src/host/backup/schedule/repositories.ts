import type { BackupSettings, RepositorySettings } from '../../../contract/backups/backup.ts';
import type { RepositoryUse, RepositoryView, VmBackup } from '../../../contract/backups/backupStatus.ts';
import type { RepositorySurvey } from '../../../contract/backups/backupWork.ts';
import { isVaultPlace } from '../../../contract/backups/vault.ts';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { isNoRepository } from '../targets/repository/folder/place.ts';
import { growthPerDay } from './use.ts';

/** How long the result of a look at a repository stays valid. */
const surveyValidMs = 10 * 60_000;

/** Providers bill for requests. A copy that is due looks anyway. */
const vaultValidMs = 6 * 60 * 60_000;
const absentMs = 60_000;
/** A server may be off for a night's maintenance. */
const toleratedMs = 6 * 60 * 60_000;

interface Look {
  folder: string;
  /** By `clock.elapsed`, like `failingSince`. */
  at: number;
  survey?: RepositorySurvey;
  error?: ErrorInfo;
  failingSince?: number;
}

export interface UsersOfPoints {
  uuids: readonly string[];
  /** When the look began, by `clock.elapsed`. */
  at: number;
}

/** The repositories of the settings, as this host sees them. */
export class Repositories {
  readonly #host: Host;
  readonly #looks = new Map<string, Look>();
  #expiredAt = Number.NEGATIVE_INFINITY;

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Looks at repositories whose last result is missing or too old. Calls `onSurvey` for each that can be
   * used, and without a survey for each that is not there. `since`: when this look began, by `clock.elapsed`. `newerThan`: looks that began before this are too old.
   */
  async look(
    repositories: BackupSettings['repositories'],
    onSurvey: (
      place: RepositorySettings,
      survey: RepositorySurvey | undefined,
      since: number,
    ) => Promise<void>,
    newerThan?: number,
  ): Promise<void> {
    const now = this.#host.clock.elapsed();
    const old = repositories.filter(({ name, folder }) => {
      const look = this.#looks.get(name);
      // A backup disk may be moving to another host, or an admin may be mounting the folder.
      const mayReturn =
        look?.error?.kind === 'unreachable' || (look?.error?.kind === 'not-found' && !isVaultPlace(folder));
      const validMs =
        isVaultPlace(folder) && look?.survey !== undefined && look.survey.disk === undefined
          ? vaultValidMs
          : surveyValidMs;
      const usual = newerThan ?? Math.max(this.#expiredAt, now - validMs);
      const oldest = mayReturn ? Math.max(usual, now - absentMs) : usual;
      return look === undefined || look.folder !== folder || look.at < oldest;
    });
    await Promise.all(
      old.map(async ({ name, folder }) => {
        try {
          const survey = await this.#host.backupWork.do('survey', { folder });
          this.#looks.set(name, { folder, at: now, survey });
          await onSurvey({ name, folder }, survey, now);
        } catch (error) {
          const failingSince = this.#looks.get(name)?.failingSince ?? now;
          this.#looks.set(name, { folder, at: now, error: toErrorInfo(error), failingSince });
          if (isNoRepository(toErrorInfo(error))) await onSurvey({ name, folder }, undefined, now);
        }
      }),
    );
  }

  /** The next `look` repeats those that began before `at`, by `clock.elapsed`. */
  expire(at: number): void {
    this.#expiredAt = at;
  }

  /** The next `look` repeats this one. */
  outdate(name: string): void {
    const look = this.#looks.get(name);
    if (look !== undefined) look.at = Number.NEGATIVE_INFINITY;
  }

  /** The VMs that ran from restore points in this repository when we last looked. */
  usersOf(name: string): UsersOfPoints {
    const look = this.#looks.get(name);
    return { uuids: look?.survey?.users ?? [], at: look?.at ?? 0 };
  }

  /** The name that a VM has in its latest restore point. */
  nameOf(uuid: string): string | undefined {
    return [...this.#looks.values()].flatMap(
      ({ survey }) => survey?.vms.find((vm) => vm.uuid === uuid && vm.last !== undefined)?.name ?? [],
    )[0];
  }

  isUsable(name: string): boolean {
    return this.#looks.get(name)?.survey !== undefined;
  }

  /**
   * Adds to a VM whose backup is late why it does not begin. After some hours the VM counts as late even if
   * this host knows of no earlier backup: it may have taken the VM over.
   */
  explained(vm: VmBackup): VmBackup {
    const { error, failingSince } =
      [vm.repository, vm.from ?? vm.repository]
        .map((name) => this.#looks.get(name))
        .find((look) => look?.error !== undefined) ?? {};
    if (vm.dueSince === undefined || error === undefined || failingSince === undefined) return vm;
    const late = vm.late || this.#host.clock.elapsed() - failingSince > toleratedMs;
    return late ? { ...vm, late, error } : vm;
  }

  /** `usesOf`: how full the repository with this ID was, day by day. */
  views(
    repositories: BackupSettings['repositories'],
    usesOf: (id: string) => readonly RepositoryUse[],
  ): RepositoryView[] {
    return repositories.map(({ name, folder }) => {
      const { survey, error } = this.#looks.get(name) ?? {};
      if (survey === undefined) return { name, folder, ...(error === undefined ? {} : { error }) };
      const { id, source, sameDisk, encryption, size, free, clones, perDay, toCome, unwritable } = survey;
      const use = usesOf(id);
      return {
        name,
        folder,
        id,
        source,
        sameDisk,
        encryption,
        size,
        free,
        clones,
        perDay: growthPerDay(use) ?? (toCome === 0 ? 0 : perDay),
        toCome,
        use: [...use],
        error: unwritable,
      };
    });
  }
}
