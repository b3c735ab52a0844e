import type { BackupsSection, RepositoryView, VmBackup } from '../../contract/backups/backupStatus.ts';
import { lockText } from '../../contract/backups/vault.ts';
import { namesOf } from '../../health/coverage/risk.ts';
import { troublesOf } from '../../health/judge.ts';
import { titleWithHost } from '../../health/problems/titles.ts';
import { dayMs, hourMs } from '../../util/units.ts';
import { count, formatBytes } from '../../util/words.ts';
import { vaultModeTexts } from '../../vault/setup/vaultPlanText.ts';
import { concernsOf } from '../backup/schedule/problems.ts';
import { backupSummaryMessage, type Message } from '../cluster/notify/message.ts';
import type { Judged } from './health/readHealth.ts';

/** The backups that one host makes. No `status` if the host is down or does not say. */
interface HostBackups {
  host: string;
  status?: Pick<BackupsSection, 'vms' | 'repositories'> | undefined;
}

const mostVms = 30;

const concernWords: Record<ReturnType<typeof concernsOf>[number], string> = {
  missing: 'has no recent restore point',
  damaged: 'has a damaged restore point',
  'does-not-boot': 'does not boot from its restore point',
  incomplete: 'has disks that are not backed up',
  'holds-points': 'has old restore points that wait for your decision',
};

/** The backups of the whole cluster in one message, with what is wrong first: services cut the end off. Pure. */
export function backupSummary(judged: Judged, now: number): Message {
  const hosts = judged.reports.map(
    (one): HostBackups => ({
      host: one.host,
      status: 'status' in one ? one.status.sections.backups : undefined,
    }),
  );
  const problems = troublesOf(judged);
  const inNoJob = judged.vms.filter(
    ({ uuid, coverage }) =>
      coverage !== 'unknown' && hosts.every(({ status }) => !status?.vms.some((vm) => vm.uuid === uuid)),
  );
  const vms = hosts.flatMap(({ status }) => status?.vms ?? []);
  const silent = hosts.filter(({ status }) => status === undefined).map(({ host }) => host);
  const bad = vms.filter((vm) => troublesOfVm(vm).length > 0);
  const recent = vms.filter(
    ({ from, last }) => from === undefined && last !== undefined && now - last.at <= dayMs,
  );
  return backupSummaryMessage(titleOf(countOf(vms), countOf(bad), silent.length, problems.length), [
    ...problems
      .slice(0, mostVms)
      .map((one) => `${one.severity === 'error' ? 'Error' : 'Warning'}: ${titleWithHost(one)}`),
    ...(problems.length > mostVms ? [`and ${problems.length - mostVms} more.`] : []),
    ...silent.map((host) => `${host} did not report: the backups of its VMs are not known.`),
    ...bad.slice(0, mostVms).map((vm) => vmLine(vm, now)),
    ...(bad.length > mostVms ? [`and ${bad.length - mostVms} more.`] : []),
    ...(vms.length === 0 ? [] : [`${count(countOf(recent), 'VM')} backed up in the last 24 hours.`]),
    ...(inNoJob.length === 0 ? [] : [`Without backups: ${namesOf(inNoJob)}.`]),
    ...repositoryLines(hosts),
    ...fingerprintLines(vms, now),
  ]);
}

/** A VM may be in several jobs. */
const countOf = (vms: readonly VmBackup[]): number => new Set(vms.map(({ uuid }) => uuid)).size;

function titleOf(all: number, bad: number, silent: number, problems: number): string {
  if (bad > 0) return `Backups: ${bad} of ${count(all, 'VM')} ${bad === 1 ? 'needs' : 'need'} attention.`;
  if (silent > 0) return `Backups: ${count(silent, 'host')} did not report.`;
  if (all === 0) return 'Backups: no VM is in a job.';
  return `Backups: ${count(all, 'VM')}, ${problems === 0 ? 'no problems' : `but the site has ${count(problems, 'problem')}`}.`;
}

/** Also names what is too early for an alert: a summary must not call a VM without a backup fine. */
function troublesOfVm(vm: VmBackup): string[] {
  const concerns = concernsOf(vm).map((concern) => concernWords[concern]);
  if (concerns.length > 0) return concerns;
  if (vm.failures > 0) return [`failed ${count(vm.failures, 'time')}, and is tried again`];
  const share = vm.unfinished === undefined ? '' : ` (${Math.floor(100 * vm.unfinished)} % copied)`;
  return vm.last === undefined ? [`has no restore point yet${share}`] : [];
}

function vmLine(vm: VmBackup, now: number): string {
  const { name, job, last, error } = vm;
  const hours = Math.max(0, Math.round((now - (last?.at ?? now)) / hourMs));
  const inHours = hours === 0 ? 'less than an hour' : count(hours, 'hour');
  const age = hours < 48 ? inHours : count(Math.round(hours / 24), 'day');
  return [
    `${name} (job ${job}) ${troublesOfVm(vm).join(', and ')}.`,
    ...(last === undefined ? [] : [`The latest is ${age} old.`]),
    ...(error === undefined ? [] : [error.message]),
  ].join(' ');
}

/** One line for a repository that the hosts share, and one per host if each has its own folder. */
function repositoryLines(hosts: readonly HostBackups[]): string[] {
  const seen = hosts.flatMap(({ host, status }) =>
    (status?.repositories ?? []).map((view) => ({ host, view })),
  );
  const lines = new Map<string, string>();
  for (const { host, view } of seen) {
    const isShared = seen.every((other) => other.view.name !== view.name || other.view.id === view.id);
    const where = isShared && view.error === undefined ? view.name : `${view.name} on ${host}`;
    lines.set(where, `Repository ${where}: ${roomOf(view)}`);
  }
  return [...lines.values()];
}

const roomOf = ({ error, free, size, vault }: RepositoryView): string =>
  error?.message ??
  (vault && `a vault with ${formatBytes(vault.stored ?? 0)}, ${vaultModeTexts[vault.mode]}.`) ??
  (free === undefined || size === undefined
    ? 'its free space is not known.'
    : `${formatBytes(free)} of ${formatBytes(size)} free.`);

function fingerprintLines(vms: readonly VmBackup[], now: number): string[] {
  const lines = vms.flatMap(({ name, repository, last }) =>
    last?.seal === undefined
      ? []
      : `${name} in ${repository}: ${lockText(last.seal, now)}, ${last.seal.fingerprint}`,
  );
  return lines.length === 0
    ? []
    : ['Keep this message. After an intrusion, these fingerprints prove which copies are genuine.', ...lines];
}
