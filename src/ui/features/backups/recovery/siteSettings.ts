import {
  type BackupJob,
  type BackupSettings,
  isVaultJob,
  type RepositorySettings,
} from '../../../../contract/backups/backup.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { type SiteRecord } from '../../../../contract/backups/site.ts';
import { isVaultPlace } from '../../../../contract/backups/vault.ts';
import {
  type NotificationSettings,
  type NotificationView,
} from '../../../../contract/cluster/notifications.ts';
import { type Policy } from '../../../../contract/cluster/policy.ts';
import { type Proposal, type StoredVm } from './proposal.ts';

export interface RecoveredJob {
  job: BackupJob;
  /** Repositories that it needs, and that the settings lack. */
  adds: RepositorySettings[];
}

/** The jobs of the lost site, unless there is one of their name. They prune nothing of another host without asking. */
export function recoveredJobs(
  { site, vms }: Pick<Proposal, 'site' | 'vms'>,
  now: BackupSettings,
): RecoveredJob[] {
  const found =
    site?.backups === undefined
      ? vms.flatMap(({ recovery, repository, doubt }) =>
          doubt === undefined || doubt.kind === 'vmware'
            ? (recovery?.jobs ?? []).map((job) => ({ job: { ...job, repository }, adds: [] }))
            : [],
        )
      : jobsOfSite(site.backups, namesNow(site, vms, now), now);
  return [...new Map(found.map((one) => [one.job.name, one])).values()]
    .filter(({ job }) => !now.jobs.some(({ name }) => name === job.name))
    .filter(({ job }) => job.from !== undefined || !isVaultJob(now, job))
    .map(({ job, adds }) => ({ job: { ...job, prunesOthers: false }, adds }));
}

/** What the repositories of the site are called now, by their names then. They may be mounted elsewhere. */
function namesNow(site: SiteRecord, vms: readonly StoredVm[], now: BackupSettings): Map<string, string> {
  const { repositories = [], jobs = [] } = site.backups ?? {};
  const names = new Map<string, string>();
  const match = (then: string | undefined, name: string | undefined): void => {
    if (
      isVaultJob({ repositories }, { repository: then ?? '' }) !== isVaultJob(now, { repository: name ?? '' })
    )
      return;
    if (then !== undefined && name !== undefined && !names.has(then) && ![...names.values()].includes(name))
      names.set(then, name);
  };
  const first = repositories.find(({ folder }) => folder === site.writtenTo.folder)?.name;
  const written = vms.find(({ repositoryId }) => repositoryId === site.writtenTo.id)?.repository;
  match(first, written);
  for (const { name, folder } of repositories)
    match(name, now.repositories.find((one) => shownPlace(one.folder) === shownPlace(folder))?.name);
  const vaultsOf = (all: readonly RepositorySettings[]): string[] =>
    all.flatMap(({ name, folder }) => (isVaultPlace(folder) ? name : []));
  const [vault, secondVault] = vaultsOf(repositories).filter((name) => !names.has(name));
  if (secondVault === undefined) for (const name of vaultsOf(now.repositories)) match(vault, name);
  // A backup from a shell may have reached the repository by another path.
  const [target, second] = new Set(jobs.flatMap(({ from, repository }) => from ?? repository));
  if (second === undefined) match(target, written);
  const [copy, another] = new Set(
    jobs.flatMap(({ from, repository }) => (from === undefined ? [] : repository)),
  );
  if (another === undefined) match(copy, vms.find(({ sites }) => sites?.includes(site))?.repository);
  // After a restore from a vault, the admin has added new storage, and may not know where the old one was.
  const plainOf = (all: readonly RepositorySettings[]): string[] =>
    all.flatMap(({ name, folder }) => (isVaultPlace(folder) ? [] : name));
  const lost = plainOf(repositories).filter((name) => !names.has(name));
  const added = plainOf(now.repositories).filter((name) => ![...names.values()].includes(name));
  const isFromVault = vms.some((vm) => isVaultJob(now, vm));
  if (isFromVault && lost.length === 1 && added.length === 1) match(lost[0], added[0]);
  return names;
}

function jobsOfSite(then: BackupSettings, names: Map<string, string>, now: BackupSettings): RecoveredJob[] {
  const added: RepositorySettings[] = [];
  for (const repository of then.repositories.filter(({ name }) => !names.has(name))) {
    let { name } = repository;
    const taken = [...now.repositories, ...added].map((one) => one.name);
    for (let number = 2; taken.includes(name); number++) name = `${repository.name.slice(0, 56)} ${number}`;
    names.set(repository.name, name);
    added.push({ ...repository, name });
  }
  return then.jobs.map((old) => {
    const job = {
      ...old,
      repository: names.get(old.repository) ?? '',
      from: old.from && names.get(old.from),
    };
    return { job, adds: added.filter(({ name }) => name === job.repository || name === job.from) };
  });
}

export const withJobs = (settings: BackupSettings, jobs: readonly RecoveredJob[]): BackupSettings => ({
  ...settings,
  repositories: [...settings.repositories, ...new Set(jobs.flatMap(({ adds }) => adds))],
  jobs: [...settings.jobs, ...jobs.map(({ job }) => job)],
});

/** Without the hosts that are gone: a VM that may run only on those would never be restarted. */
export function recoveredPolicy(policy: Policy, hosts: readonly string[], revision: number): Policy {
  const left = (names: readonly string[] = []): string[] | undefined =>
    names.some((name) => hosts.includes(name)) ? names.filter((name) => hosts.includes(name)) : undefined;
  const rules = Object.entries(policy.rules.vms).map(
    ([uuid, rule]) =>
      [
        uuid,
        { ...rule, allowedHosts: left(rule.allowedHosts), preferredHosts: left(rule.preferredHosts) },
      ] as const,
  );
  const thresholds = Object.entries(policy.thresholds.hosts).filter(([name]) => hosts.includes(name));
  return {
    ...policy,
    revision,
    thresholds: { ...policy.thresholds, hosts: Object.fromEntries(thresholds) },
    rules: { ...policy.rules, vms: Object.fromEntries(rules) },
  };
}

/** What no repository holds, as the admin types it again. */
export type Secrets = Partial<Record<'password' | 'webhook' | 'ping', string>>;

/** A channel whose secret is not given stays off. */
export function recoveredNotifications(
  view: NotificationView,
  { password = '', webhook = '', ping = '' }: Secrets,
): NotificationSettings {
  const { revision: _, editedAt: __, editedBy: ___, smtp, ...settings } = view;
  const hasMail = smtp?.user === undefined || password !== '';
  const at = (url: string) => (url.trim() === '' ? null : { url });
  return {
    ...settings,
    email: hasMail ? view.email : null,
    smtp: hasMail && smtp ? { ...smtp, password: password || undefined } : null,
    webhook: at(webhook),
    ping: at(ping),
  };
}
