import { join } from 'node:path';
import { z } from 'zod';
import {
  type PointSummary,
  pointSummarySchema,
  type RepositoryUse,
  repositoryUseSchema,
} from '../../../contract/backups/backupStatus.ts';
import type { RepositorySurvey } from '../../../contract/backups/backupWork.ts';
import type { KnownPoints } from '../../../contract/backups/knownPoints.ts';
import { pointNameSchema } from '../../../contract/backups/pointPlace.ts';
import { type ErrorInfo, errorInfoSchema } from '../../../contract/errors.ts';
import type { NewerError } from '../../../contract/stored/stored.ts';
import { coalesce } from '../../../util/queue.ts';
import type { Host } from '../../host.ts';
import { mkdir } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { isPlausible } from '../../util/isPlausible.ts';
import { newerFile, writeStored } from '../../util/storedFile.ts';
import { type HookMemory, hookMemorySchema } from '../hooks/hookMemory.ts';
import type { BackedUpVm, Known } from './due.ts';
import { noteUse } from './use.ts';

const knownSchema = z.object({
  last: pointSummarySchema.optional(),
  points: z.number().int().nonnegative(),
  read: z.number().optional(),
  failures: z.number().int().nonnegative(),
  failedAt: z.number().optional(),
  failingSince: z.number().optional(),
  error: errorInfoSchema.optional(),
  verifiedAt: z.number().optional(),
  copiedAt: z.number().optional(),
  damage: z.string().optional(),
  bootFailure: z.string().optional(),
  held: z.array(pointNameSchema).optional(),
  unfinished: z.number().optional(),
  upToDateAt: z.number().optional(),
  begunAt: z.number().optional(),
});
const vaultSchema = z
  .object({
    tendedAt: z.number(),
    checkedAt: z.number(),
    probedAt: z.number(),
    /** Like `probedAt`, which earlier releases set without trying the logins of the hosts. */
    confirmedAt: z.number(),
    isBypassed: z.boolean(),
    failingSince: z.number(),
    problems: z.array(z.string()),
    disks: z.record(z.string(), z.number()),
    disk: z.string(),
  })
  .partial();
export type VaultMemory = z.infer<typeof vaultSchema>;

const memorySchema = z.object({
  /** By name of the repository. */
  vaults: z.record(z.string(), vaultSchema).optional(),
  hooks: hookMemorySchema.optional(),
  known: z.record(z.string(), knownSchema),
  /** What admins have been notified of: UUIDs of VMs, each with one concern. */
  told: z.array(z.string()),
  /** By ID of the repository. */
  uses: z.record(z.string(), z.array(repositoryUseSchema)).default({}),
});

const nothing: Known = { points: 0, failures: 0 };

/**
 * What this host remembers about backups. The repositories hold the truth; this file survives a reboot, so
 * admins are not notified twice.
 */
export class BackupMemory {
  readonly #host: Host;
  #content: z.infer<typeof memorySchema>;
  /** When this host last made each point, by `clock.elapsed`. */
  readonly #madeAt = new Map<string, number>();

  /** `known`, and the IDs of the repositories, as the last agent has left them. */
  readonly #inherited: { known: Record<string, Known>; ids: string[] };

  private constructor(host: Host, content: z.infer<typeof memorySchema>) {
    this.#host = host;
    this.#content = content;
    this.#inherited = { known: { ...content.known }, ids: Object.keys(content.uses) };
  }

  /** Never rejects: the agent, which also restarts the VMs of failed hosts, begins with this. */
  static async read(host: Host): Promise<BackupMemory> {
    const content = await readJsonIfExists(fileOf(host), memorySchema).catch((error: unknown) => {
      host.log.warn({ error }, 'cannot read the backup state');
      return undefined;
    });
    return new BackupMemory(host, content ?? { known: {}, told: [], uses: {} });
  }

  known(repository: string, uuid: string): Known {
    return this.#content.known[keyOf(repository, uuid)] ?? nothing;
  }

  /** How full a repository was, day by day. */
  usesOf(id: string): readonly RepositoryUse[] {
    return this.#content.uses[id] ?? [];
  }

  vault(repository: string): VaultMemory {
    return this.#content.vaults?.[repository] ?? {};
  }

  async noteVault(repository: string, change: VaultMemory): Promise<void> {
    this.#content.vaults = {
      ...this.#content.vaults,
      [repository]: { ...this.vault(repository), ...change },
    };
    await this.#write();
  }

  get hooks(): HookMemory {
    return this.#content.hooks ?? {};
  }

  async noteHooks(change: HookMemory): Promise<void> {
    this.#content.hooks = { ...this.hooks, ...change };
    await this.#write();
  }

  get told(): readonly string[] {
    return this.#content.told;
  }

  async setTold(told: readonly string[]): Promise<void> {
    this.#content.told = [...told];
    await this.#write();
  }

  /**
   * Updates what we know of these VMs from the content of a repository: another host may have backed them up.
   * `since`: when reading it began, by `clock.elapsed`.
   */
  async learn(
    repository: string,
    { id, size, free, vms, disk }: RepositorySurvey,
    uuids: readonly string[],
    since: number,
  ): Promise<void> {
    const times: number[] = [];
    const use = { at: this.#host.clock.now(), used: Math.max(0, size - free) };
    this.#content.uses[id] = noteUse(this.usesOf(id), use);
    for (const uuid of uuids) {
      // The survey may lack a point that was made meanwhile, and its VM would be backed up once more.
      if ((this.#madeAt.get(keyOf(repository, uuid)) ?? since) > since) continue;
      const found = vms.find((vm) => vm.uuid === uuid);
      const before = this.known(repository, uuid);
      const at = found?.last?.at ?? 0;
      if (at > 0 || (before.last ?? before.upToDateAt ?? before.error ?? before.unfinished) !== undefined)
        times.push(at);
      const isNews = at > (before.last?.at ?? 0) && isPlausible(at, this.#host.clock.now());
      const { last: _, ...rest } = before;
      this.#content.known[keyOf(repository, uuid)] = {
        ...(isNews ? { failures: 0 } : rest),
        ...lastOf(found?.last, before.last, isNews),
        // The next USB disk gets its copy at once, and is not late meanwhile.
        ...(disk !== undefined &&
          at < (before.last?.at ?? 0) && {
            upToDateAt: before.upToDateAt ?? before.last?.at,
            copiedAt: undefined,
          }),
        points: found?.points ?? 0,
        verifiedAt: before.verifiedAt ?? this.#host.clock.now(),
      };
    }
    if (disk === undefined) await this.#write();
    else
      await this.noteVault(repository, {
        disk,
        disks: { ...this.vault(repository).disks, ...(times.length > 0 && { [disk]: Math.min(...times) }) },
      });
  }

  /**
   * Those of these VMs that have lost all their points since the last agent looked, each with its last point. That is all
   * that a release before the record of points has remembered.
   */
  emptied(repository: string, { id, vms }: RepositorySurvey, own: readonly BackedUpVm[]): KnownPoints[] {
    if (!this.#inherited.ids.includes(id)) return [];
    return own.flatMap(({ uuid, name }) => {
      const last = this.#inherited.known[keyOf(repository, uuid)]?.last;
      const found = vms.find((vm) => vm.uuid === uuid) ?? { points: 0 };
      if (last === undefined || (found.points > 0 && !beginsAnew(found, last))) return [];
      return { uuid, name, points: { [last.name]: {} } };
    });
  }

  async succeeded(
    repository: string,
    uuid: string,
    {
      last,
      points,
      read,
      copiedAt,
      held,
      unfinished,
    }: Pick<Known, 'last' | 'points' | 'read' | 'copiedAt' | 'held' | 'unfinished'>,
  ): Promise<void> {
    this.#madeAt.set(keyOf(repository, uuid), this.#host.clock.elapsed());
    // Its copies were up to date until now, however old: a Monday's backup does not make Friday's copy late.
    const previous = this.known(repository, uuid).last?.at;
    for (const [key, copy] of Object.entries(this.#content.known))
      if (
        copiedAt === undefined &&
        key.endsWith(uuid) &&
        copy.last?.seal !== undefined &&
        copy.last.at === previous
      )
        copy.upToDateAt = last?.at;
    const {
      verifiedAt = this.#host.clock.now(),
      damage,
      bootFailure,
      upToDateAt,
      begunAt = this.#host.clock.now(),
    } = this.known(repository, uuid);
    this.#content.known[keyOf(repository, uuid)] = {
      last,
      points,
      read,
      failures: 0,
      copiedAt,
      held,
      unfinished,
      ...(unfinished !== undefined && { upToDateAt, damage, begunAt }),
      // We do not know whether the new point boots until it is tested.
      bootFailure,
      // If a point was damaged, verify the next one soon.
      verifiedAt: damage === undefined ? verifiedAt : 0,
    };
    await this.#write();
  }

  /** `damage`: undefined if the point is intact. `isLatest`: false if there is a newer one by now. */
  async verified(
    repository: string,
    uuid: string,
    { damage, isLatest }: { damage: string | undefined; isLatest: boolean },
  ): Promise<void> {
    const { damage: _, ...before } = this.known(repository, uuid);
    // A newer point most likely has the same damage, unless it was made because of it: verify it soon.
    const verifiedAt = damage === undefined || isLatest ? this.#host.clock.now() : 0;
    this.#content.known[keyOf(repository, uuid)] = { ...before, verifiedAt, damage };
    await this.#write();
  }

  /** `failure`: undefined unless the test failed. */
  async bootTested(repository: string, uuid: string, failure: string | undefined): Promise<void> {
    const { bootFailure: _, ...before } = this.known(repository, uuid);
    this.#content.known[keyOf(repository, uuid)] = { ...before, bootFailure: failure };
    await this.#write();
  }

  /** `counts`: false if the backup only gave way to other work. */
  async failed(repository: string, uuid: string, error: ErrorInfo, counts: boolean): Promise<void> {
    const before = this.known(repository, uuid);
    const failures = counts ? before.failures + 1 : Math.max(1, before.failures);
    const now = this.#host.clock.now();
    this.#content.known[keyOf(repository, uuid)] = {
      ...before,
      failures,
      error,
      failedAt: now,
      failingSince: Math.min(before.failingSince ?? now, now),
    };
    await this.#write();
  }

  /** Several repositories may answer at the same time, and two writes would delete each other's file. */
  readonly #write = coalesce(() => this.#writeNow());

  /** Never rejects: backups work without this file. At worst, admins are notified once more. */
  async #writeNow(): Promise<void> {
    const path = fileOf(this.#host);
    try {
      await mkdir(this.#host.paths.state, { recursive: true, mode: 0o755 });
      await writeStored(path, memorySchema, this.#content);
    } catch (error) {
      this.#host.log.warn({ error }, 'cannot save the backup state');
    }
  }
}

/**
 * True if `before` and all older points were lost. A retention deletes them too, but only after the next point has got
 * a higher number.
 */
function beginsAnew(
  { last, points, oldestAt = 0 }: Pick<RepositorySurvey['vms'][number], 'last' | 'points' | 'oldestAt'>,
  before: PointSummary,
): boolean {
  if (last?.number === undefined) return false;
  return oldestAt > before.at && last.number - points < (before.number ?? 1);
}

const fileOf = (host: Host): string => join(host.paths.state, 'backups.json');
const keyOf = (repository: string, uuid: string): string => `${repository}/${uuid}`;

/** The point that this host made last, unless it was deleted or there is a newer one. */
function lastOf(
  found: PointSummary | undefined,
  known: PointSummary | undefined,
  isNews: boolean,
): { last?: PointSummary } {
  if (found === undefined) return {};
  return {
    last: isNews || known === undefined || found.at < known.at || found.seal !== undefined ? found : known,
  };
}

export const newerBackupMemory = (host: Host): Promise<NewerError | undefined> =>
  newerFile(fileOf(host), memorySchema);
