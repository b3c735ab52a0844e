import { type BackupRequest } from '../../../../contract/backups/backupRequest.ts';
import { type RepositorySurvey } from '../../../../contract/backups/backupWork.ts';
import { isSameObject, type OfferedObject, type SiteRecord } from '../../../../contract/backups/site.ts';
import { type NotificationView, notificationViewSchema } from '../../../../contract/cluster/notifications.ts';
import { type Policy, policySchema } from '../../../../contract/cluster/policy.ts';
import { platformAbilities } from '../../../../health/site/abilities.ts';
import { compareText } from '../../../../planner/restartOrder.ts';
import { dayMs } from '../../../../util/units.ts';

/** A VM in a repository. `repository`: its name in the settings. */
export type StoredVm = RepositorySurvey['vms'][number] & {
  repository: string;
  repositoryId?: string;
  sites?: readonly SiteRecord[] | undefined;
};

export const storedVms = ({ id, vms, sites }: RepositorySurvey, repository: string): StoredVm[] =>
  vms.map((vm) => ({ ...vm, repository, repositoryId: id, sites }));

/** Why a VM is not proposed. */
export type Doubt =
  | { kind: 'vmware' | 'name' }
  | { kind: 'deleted'; at: number }
  | { kind: 'ended'; days: number }
  | { kind: 'other-site'; site: string };

export interface ProposedVm extends StoredVm {
  doubt: Doubt | undefined;
  wasOff: boolean;
  autostart: boolean;
}

export interface Proposal {
  /** The sites from which the lost VMs come, and the one that is proposed. None if their points have no record. */
  sites: SiteRecord[];
  site: SiteRecord | undefined;
  policy: Policy | undefined;
  notifications: NotificationView | undefined;
  /** Each once, from the repository with its latest point, in its order of priority. Those that were off follow, then those with a doubt. */
  vms: ProposedVm[];
  /** Names of VMs that the site had, and that neither a host nor a repository has. */
  withoutBackup: string[];
  /** Names of those whose restore points are all damaged or distrusted. */
  unusable: string[];
}

interface Situation {
  stored: readonly StoredVm[];
  /** Those of them that no host has. */
  lost: readonly StoredVm[];
  present: readonly { uuid: string; name: string }[];
  now: number;
  /** Default: the site that made the latest point of a lost VM. */
  siteId?: string | undefined;
}

const timeOf = ({ last }: StoredVm): number => last?.at ?? 0;

/** The site as it was at its last backup. Where no record tells, the VMs whose backups continued until the end. */
export function propose({ stored, lost, present, now, siteId }: Situation): Proposal {
  const latest = lost.toSorted((one, other) => timeOf(other) - timeOf(one));
  const vms = latest.filter((vm) => latest.find(({ uuid }) => uuid === vm.uuid) === vm);
  const records = [...new Set(stored.flatMap((vm) => vm.sites ?? []))].sort(
    (one, other) => other.at - one.at,
  );
  const siteOf = ({ origin }: StoredVm) => records.find(({ id }) => id === origin?.site);
  const sites = [...new Set(vms.flatMap((vm) => siteOf(vm) ?? []))];
  const site = sites.find(({ id }) => id === siteId) ?? sites[0];
  const listed = new Map(site?.vms.map((vm) => [vm.uuid, vm]));
  // One point from a clock that was wrong must not make all others look old.
  const isPast = (at: number): boolean => at < now + dayMs;
  const endOf = (some: readonly StoredVm[]): number => Math.max(0, ...some.map(timeOf).filter(isPast));
  const endOfAll = endOf(stored);
  // A recovery may take days. What the new host backs up meanwhile does not outdate the record of the lost one.
  const endOfSite = endOf([...lost, ...stored.filter((vm) => siteOf(vm) === site)]);
  const doubtOf = (vm: StoredVm): Doubt | undefined => {
    // The record lists the VMs of KVM. One that is off there may be an outdated copy.
    const hasMoved = listed.get(vm.uuid)?.isOn === true && (site?.at ?? 0) > timeOf(vm);
    if (!platformAbilities(vm).hasKvmPlace && !hasMoved) return { kind: 'vmware' };
    const own = siteOf(vm);
    if (own !== undefined && !listed.has(vm.uuid)) {
      if (own !== site) return { kind: 'other-site', site: own.name };
      if (isPast(own.at) && own.at > timeOf(vm) && own.hosts.includes(vm.origin?.host ?? ''))
        return { kind: 'deleted', at: own.at };
    }
    if (listed.has(vm.uuid) && siteId !== undefined) return undefined;
    const seenAt = Math.max(timeOf(vm), listed.has(vm.uuid) ? (site?.at ?? 0) : 0);
    const end = listed.has(vm.uuid) ? endOfSite : endOfAll;
    return end - seenAt > patienceDays(vm) * dayMs
      ? { kind: 'ended', days: Math.floor((end - timeOf(vm)) / dayMs) }
      : undefined;
  };
  const names = new Set(present.map(({ name }) => name));
  const proposed = vms.map((vm): ProposedVm => {
    const doubt = doubtOf(vm) ?? (names.has(vm.name) ? { kind: 'name' } : undefined);
    if (doubt === undefined) names.add(vm.name);
    const was = listed.get(vm.uuid);
    return { ...vm, doubt, wasOff: was?.isOn === false, autostart: was?.autostart === true };
  });
  const policy = policySchema.safeParse(site?.policy).data;
  const notifications = notificationViewSchema.safeParse(site?.notifications).data;
  const order = policy?.tiers.flatMap((tier) => tier.vms);
  const rankOf = ({ uuid, recovery }: StoredVm): number => {
    const rank = order?.indexOf(uuid) ?? recovery?.rank ?? -1;
    return rank < 0 ? Number.MAX_SAFE_INTEGER : rank;
  };
  proposed.sort(
    (one, other) =>
      Number(one.doubt !== undefined) - Number(other.doubt !== undefined) ||
      Number(one.wasOff) - Number(other.wasOff) ||
      rankOf(one) - rankOf(other) ||
      compareText(one.name, other.name),
  );
  const known = new Set(
    [...stored.filter(({ last }) => last !== undefined), ...present].map(({ uuid }) => uuid),
  );
  const missing = [...listed.values()].filter(({ uuid }) => !known.has(uuid));
  const withPoints = new Set(stored.flatMap(({ uuid, points }) => (points > 0 ? uuid : [])));
  const withoutBackup = missing.flatMap(({ uuid, name }) => (withPoints.has(uuid) ? [] : name));
  const unusable = missing.flatMap(({ uuid, name }) => (withPoints.has(uuid) ? name : []));
  return { sites, site, policy, notifications, vms: proposed, withoutBackup, unusable };
}

/**
 * True if the proposed site only has the latest backup among unrelated ones: a site that survived has later backups than the
 * lost one. A site that took over VMs of another is its successor.
 */
export function mayStillRun({ site, sites }: Proposal): boolean {
  const own = new Set(site?.vms.map(({ uuid }) => uuid));
  return site === sites[0] && sites.slice(1).some(({ vms }) => !vms.some(({ uuid }) => own.has(uuid)));
}

/** A VM may have missed one backup. Every job runs at least once a week. */
function patienceDays({ recovery }: StoredVm): number {
  const days = new Set(recovery?.jobs.flatMap(({ schedule }) => schedule.days));
  return 2 * (8 - Math.max(1, days.size)) + 1;
}

/** The networks, filters and pools of these VMs, each once, as the first one that is restored brings it. */
export function objectsOf(vms: readonly StoredVm[]): OfferedObject[] {
  const all = vms.flatMap(({ uses = [] }) => uses);
  return all.filter((one) => all.find((other) => isSameObject(one, other)) === one);
}

interface Choices {
  folder: string;
  starts: boolean;
  autostart: boolean;
  basicHardware?: boolean;
  objects: readonly OfferedObject[];
}

export const restoreOf = (vm: ProposedVm, choices: Choices): Extract<BackupRequest, { kind: 'restore' }> => ({
  kind: 'restore',
  vm: { uuid: vm.uuid, name: vm.name },
  repository: vm.repository,
  point: vm.last?.name ?? '',
  to: {
    kind: 'in-place',
    folder: choices.folder,
    start: choices.starts && !vm.wasOff ? 'when-complete' : 'no',
    autostart: choices.autostart && vm.autostart,
    basicHardware: choices.basicHardware,
    // Another VM's point may have another definition under this name, which the admin has not seen.
    recreate: (vm.uses ?? [])
      .filter((one) =>
        choices.objects.some((other) => isSameObject(one, other) && one.summary === other.summary),
      )
      .map(({ kind, name }) => ({ kind, name })),
  },
});
