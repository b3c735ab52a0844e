import type { BackupSettings, Retention } from '../../contract/backups/backup.ts';
import { isVaultJob } from '../../contract/backups/backup.ts';
import { parseDiskPlace } from '../../contract/backups/backupDisk.ts';
import type {
  BackupsSection,
  BackupTask,
  RepositoryView,
  VmBackup,
} from '../../contract/backups/backupStatus.ts';
import { widest } from '../../contract/backups/retention.ts';
import type { SealView } from '../../contract/backups/vault.ts';
import { compareNames } from '../../util/words.ts';
import { type Cluster, selectClusters } from './clusters.ts';
import type { HostIdentity } from './hosts.ts';
import { memoize } from './memoize.ts';
import type { SiteState } from './state.ts';

/** The backups of one VM by one job, as reported by the host that makes them. */
export interface BackupRow extends VmBackup {
  host: HostIdentity;
}

/** True if there is a restore point that is recent enough for the job, and not known to be damaged. */
export const isUpToDate = ({ last, late, damage }: Pick<VmBackup, 'last' | 'late' | 'damage'>): boolean =>
  last !== undefined && !late && damage === undefined;

/** Failed backups are retried, so admins are notified only after this many failures. */
const toleratedFailures = 3;

export const isMissing = ({ failures, late }: VmBackup): boolean => failures >= toleratedFailures || late;

export interface Repository extends RepositoryView {
  /** A host through which it can be reached now. Null if there is none. */
  through: HostIdentity | null;
  /** Names of hosts that cannot use it. */
  unusableOn: string[];
  /** For a repository on a shared disk of the cluster: the host that has it mounted, or null if none has. */
  holder?: string | null;
}

export interface TaskRow extends BackupTask {
  host: HostIdentity;
  /** Maximum read rate in bytes per second, if its job sets one. */
  limit?: number | undefined;
}

export interface ClusterBackups {
  revision: number;
  settings: BackupSettings;
  editedAt?: number | undefined;
  editedBy?: string | undefined;
  /** False if no online host of the cluster reports these settings: they may have changed since. */
  live: boolean;
  from: HostIdentity;
  /** Backups of VMs. */
  rows: BackupRow[];
  /** Copies of restore points in another repository. */
  copies: BackupRow[];
  repositories: Repository[];
  /** Newest first. */
  tasks: TaskRow[];
}

/** By cluster key. Clusters whose hosts report no backups are absent. */
export const selectBackups = memoize(
  [selectClusters, (state: SiteState) => state.sections.backups] as const,
  (clusters, sections): Record<string, ClusterBackups> =>
    Object.fromEntries(
      clusters.flatMap((cluster) => {
        const backups = merged(cluster, sections);
        return backups === null ? [] : [[cluster.key, backups]];
      }),
    ),
);

/** By UUID: of the jobs that back up a VM, the one with its latest restore point. */
export const selectLastBackups = memoize([selectBackups] as const, (all): ReadonlyMap<string, BackupRow> => {
  const rows = Object.values(all).flatMap((backups) => backups.rows);
  return new Map(
    [...rows].sort((one, other) => (one.last?.at ?? 0) - (other.last?.at ?? 0)).map((row) => [row.uuid, row]),
  );
});

/** What the jobs keep of the restore points of a VM. Undefined if none backs it up to this repository. */
export function retentionOf(
  { settings, rows, copies }: Pick<ClusterBackups, 'settings' | 'rows' | 'copies'>,
  { uuid, repository }: { uuid: string; repository: string },
): Retention | undefined {
  const own = [...rows, ...copies].filter((row) => row.uuid === uuid && row.repository === repository);
  const names = new Set(own.map(({ job }) => job));
  const jobs = settings.jobs.filter(({ name }) => names.has(name));
  return jobs.length === 0 || isVaultJob(settings, { repository })
    ? undefined
    : widest(jobs.map(({ retention }) => retention));
}

/** A seal says how its point was stored. That lock is worth nothing if a host can go around it. */
export const withoutLock = <T extends { seal?: SealView | undefined }>(point: T): T =>
  point.seal === undefined ? point : { ...point, seal: { ...point.seal, isLocked: false } };

interface Told {
  host: HostIdentity;
  section: BackupsSection;
}

function merged(cluster: Cluster, sections: Record<string, BackupsSection>): ClusterBackups | null {
  // Connected hosts first.
  const told = cluster.hosts
    .flatMap(({ host }): Told[] => {
      const section = host === null ? undefined : sections[host.id];
      return host === null || section === undefined ? [] : [{ host, section }];
    })
    .sort((a, b) => Number(isLive(b)) - Number(isLive(a)) || b.section.revision - a.section.revision);
  const [best] = told;
  if (best === undefined) return null;
  const { revision, settings, editedAt, editedBy } = best.section;
  const repositories = settings.repositories.map((repository) => ({
    ...repositoryOf(repository, told),
    ...holderOf(cluster, repository.folder),
  }));
  const bypassed = repositories.flatMap(({ name, vault }) => (vault?.isBypassed === true ? name : []));
  const rows = rowsOf(told).map((row) =>
    row.last !== undefined && bypassed.includes(row.repository)
      ? { ...row, last: withoutLock(row.last) }
      : row,
  );
  return {
    ...{ revision, settings, editedAt, editedBy },
    live: isLive(best),
    from: best.host,
    rows: rows.filter(({ from }) => from === undefined),
    copies: rows.filter(({ from }) => from !== undefined),
    repositories,
    tasks: told
      .flatMap(({ host, section }) =>
        section.tasks.map((task) => ({ ...task, host, limit: limitOf(task, section) })),
      )
      .sort((a, b) => (b.startedAt ?? b.askedAt) - (a.startedAt ?? a.askedAt)),
  };
}

/** The same choice as on the host: the limit of the first job that makes these restore points. */
function limitOf(
  { kind, vm, repository }: BackupTask,
  { settings, vms }: BackupsSection,
): number | undefined {
  if (kind !== 'back-up' && kind !== 'copy') return undefined;
  const isOwn = (row: VmBackup): boolean =>
    row.uuid === vm.uuid && row.repository === repository && (row.from !== undefined) === (kind === 'copy');
  const names = new Set(vms.filter(isOwn).map(({ job }) => job));
  const { limit = 0 } = settings.jobs.find(({ name }) => names.has(name)) ?? {};
  return limit === 0 ? undefined : limit * 2 ** 20;
}

const isLive = ({ host }: Told): boolean => host.freshness === 'live';

/**
 * The host that a VM has left may still report it. Prefer connected hosts, then the one with the later
 * restore point.
 */
function rowsOf(told: readonly Told[]): BackupRow[] {
  const rows = new Map<string, BackupRow>();
  for (const { host, section } of told) {
    for (const vm of section.vms) {
      const key = `${vm.job}/${vm.uuid}`;
      const known = rows.get(key);
      const isBetter =
        known === undefined ||
        (known.host.freshness === host.freshness && (vm.last?.at ?? 0) > (known.last?.at ?? 0));
      if (isBetter) rows.set(key, { ...vm, host });
    }
  }
  return [...rows.values()].sort((a, b) => compareNames(a.name, b.name) || a.job.localeCompare(b.job));
}

function holderOf({ view }: Cluster, folder: string): Pick<Repository, 'holder'> {
  const name = parseDiskPlace(folder);
  if (name === undefined) return {};
  return { holder: view.backupDisks?.find((disk) => disk.name === name)?.on ?? null };
}

function repositoryOf(
  { name, folder }: BackupSettings['repositories'][number],
  told: readonly Told[],
): Repository {
  const views = told.filter(isLive).flatMap(({ host, section }) => {
    const view = section.repositories.find((each) => each.name === name);
    return view === undefined ? [] : [{ host, view }];
  });
  // One that cannot be written to has an ID and an error. It can be restored from.
  const readable = views.filter(({ view }) => view.id !== undefined);
  const good = readable.find(({ view }) => view.error === undefined) ?? readable[0];
  const bad = views.filter(({ view }) => view.error !== undefined);
  const shown: RepositoryView = good?.view ?? bad[0]?.view ?? { name, folder };
  // Each host knows how old its own VMs are on a USB disk. The oldest counts.
  const disks = views
    .flatMap(({ view }) => Object.entries(view.vault?.disks ?? {}))
    .sort((a, b) => b[1] - a[1]);
  // One host checks a vault for all.
  const latest = (field: 'checkedAt' | 'probedAt'): number | undefined =>
    Math.max(0, ...views.map(({ view }) => view.vault?.[field] ?? 0)) || undefined;
  const checks = {
    checkedAt: latest('checkedAt'),
    probedAt: latest('probedAt'),
    isBypassed: views.some(({ view }) => view.vault?.isBypassed === true) || undefined,
  };
  return {
    ...shown,
    ...(shown.vault && { vault: { ...shown.vault, ...checks, disks: Object.fromEntries(disks) } }),
    through: good?.host ?? null,
    unusableOn: bad.map(({ host }) => host.name),
  };
}
