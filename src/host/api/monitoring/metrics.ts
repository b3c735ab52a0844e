import type { VmBackup } from '../../../contract/backups/backupStatus.ts';
import { isUnplugged } from '../../../contract/backups/backupStatus.ts';
import type { HostStatus } from '../../../contract/host-api/hostState.ts';
import { troublesOf } from '../../../health/judge.ts';
import type { Judged } from '../../agent/health/readHealth.ts';
import { expositionOf, type Gauge, type Labels, type Sample } from './exposition.ts';
import { hasOtherHosts, monitoredSections, observedVms, vmsOfSelf } from './observed.ts';

/** Dashboards and rules of admins go by the names of metrics and labels, so none is ever renamed or removed. */
export const metricsOf = (judged: Judged): string =>
  expositionOf([
    ...hostGauges(judged),
    ...clusterGauges(judged.status),
    ...vmGauges(judged),
    ...backupGauges(judged.status),
    ...repositoryGauges(judged.status),
    ...replicaGauges(judged.status),
    ...vmwareGauges(judged.status),
  ]);

const gauge = (name: string, help: string, samples: readonly Sample[]): Gauge => ({
  name: `minime_${name}`,
  help,
  samples,
});

const single = (name: string, help: string, value: Sample[1]): Gauge => gauge(name, help, [[{}, value]]);

/** For gauges that have one series for each of these items. */
const gaugesFor =
  <T>(items: readonly T[], labelsOf: (item: T) => Labels) =>
  (name: string, help: string, read: (item: T) => Sample[1]): Gauge =>
    gauge(
      name,
      help,
      items.map((item) => [labelsOf(item), read(item)]),
    );

const divided = (value: number | undefined, by: number): number | undefined =>
  value === undefined ? undefined : value / by;

function hostGauges(judged: Judged): Gauge[] {
  const { status } = judged;
  const { system, cluster, vms } = status.sections;
  const info = {
    node: system?.nodeName ?? '',
    cluster_name: cluster?.name ?? '',
    version: system?.vmclVersion ?? '',
  };
  const problems = troublesOf(judged);
  // Alerts have a label `severity` of their own.
  const perProblem = gaugesFor(problems, ({ id, severity }) => ({ id, level: severity }));
  const perSection = gaugesFor(monitoredSections, (section) => ({ section }));
  return [
    gauge('info', 'Names of the host and its cluster, and the version of vmcl.', [[info, 1]]),
    single('metrics_timestamp_seconds', 'When these metrics were read.', status.at / 1000),
    perSection('section_up', '1 if this part of the state could be read.', (name) => name in status.sections),
    single('hypervisor_up', '1 if libvirt answers.', system?.hypervisor.reachable ?? vms !== undefined),
    perProblem(
      'problems',
      'Problems of this kind in the cluster that no admin has acknowledged.',
      ({ id, severity }) => problems.filter((one) => one.id === id && one.severity === severity).length,
    ),
  ];
}

function clusterGauges(status: HostStatus): Gauge[] {
  const { cluster } = status.sections;
  if (cluster === undefined || !hasOtherHosts(status)) return [];
  const { engine, votes, quorate, members, links, fencing } = cluster;
  const engineUp = single('engine_up', '1 if Corosync runs on this host.', engine === 'running');
  // Without Corosync, this host knows nothing about the others.
  if (engine !== 'running') return [engineUp];
  const perHost = gaugesFor(members, ({ name }) => ({ host: name }));
  const perLink = gaugesFor(
    links.flatMap(({ link, peers }) => peers.map((peer) => ({ link, ...peer }))),
    ({ link, peer }) => ({ link: String(link), host: peer }),
  );
  return [
    engineUp,
    single(
      'quorate',
      '1 if this host is in a partition with quorum.',
      votes === undefined ? undefined : quorate,
    ),
    single('votes_expected', 'Votes of all hosts.', votes?.expected),
    single('votes_present', 'Votes of the hosts in this partition.', votes?.total),
    single('votes_needed', 'Votes that quorum takes.', votes?.needed),
    single('fencing_enabled', '1 if Pacemaker fences lost hosts.', fencing.enabled),
    perHost('host_online', '1 if this host sees that one in the cluster.', ({ online }) => online),
    perLink('link_up', '1 if heartbeats of that host arrive over this link.', ({ connected }) => connected),
    perLink('link_latency_seconds', 'Average round trip.', ({ latencyUs }) => divided(latencyUs, 1e6)),
  ];
}

const vmLabels = ({ name, uuid }: { name: string; uuid: string }): Labels => ({ vm: name, uuid });

function vmGauges(judged: Judged): Gauge[] {
  const { status } = judged;
  const perVm = gaugesFor(observedVms(judged), vmLabels);
  const perAnyVm = gaugesFor(vmsOfSelf(judged), vmLabels);
  const perStorage = gaugesFor(status.sections.vms?.storage ?? [], ({ folder }) => ({ folder }));
  return [
    perVm('vm_wanted', '1 if the VM should run.', ({ isWanted }) => isWanted),
    perVm('vm_running', '1 if the VM runs on this host.', ({ isRunning }) => isRunning),
    perAnyVm('vm_protected', '1 if another host could start the VM.', (vm) => vm.isProtected),
    perAnyVm('vm_backed_up', '1 if the VM has a recent restore point.', ({ coverage }) =>
      coverage === 'unknown' ? undefined : coverage === 'backed-up',
    ),
    perStorage('storage_size_bytes', 'Size of storage that holds VM disks.', ({ space }) => space?.size),
    perStorage(
      'storage_free_bytes',
      'Free space of storage that holds VM disks.',
      ({ space }) => space?.free,
    ),
  ];
}

/** Prometheus sets the label `job` itself. */
const backupLabels = (vm: VmBackup): Labels => ({
  ...vmLabels(vm),
  backup_job: vm.job,
  repository: vm.repository,
  kind: vm.from === undefined ? 'backup' : 'copy',
});

function backupGauges({ sections }: HostStatus): Gauge[] {
  const per = gaugesFor(sections.backups?.vms ?? [], backupLabels);
  return [
    per('backup_last_timestamp_seconds', 'When the last restore point was taken.', ({ last }) =>
      divided(last?.at, 1000),
    ),
    per(
      'backup_last_stored_bytes',
      'What the last point added to the one before.',
      ({ last }) => last?.stored,
    ),
    per('backup_interval_seconds', 'Time between scheduled backups.', ({ interval }) => interval / 1000),
    per('backup_restore_points', 'Number of restore points.', ({ points }) => points),
    per('backup_late', '1 if the last point is older than the schedule allows.', ({ late }) => late),
    per('backup_failures', 'Failed backups since the last good one.', ({ failures }) => failures),
    per(
      'backup_locked_until_timestamp_seconds',
      'Until when the last copy in a vault is locked; 0 if it is not.',
      ({ last }) => last?.seal && (last.seal.isLocked ? last.seal.until / 1000 : 0),
    ),
    per('backup_damaged', '1 if the last point was found damaged.', ({ damage }) => damage !== undefined),
  ];
}

function replicaGauges({ sections }: HostStatus): Gauge[] {
  const per = gaugesFor(sections.replicas?.sent ?? [], vmLabels);
  return [
    per('replica_ready', '1 if the VM has a complete replica.', ({ lossS }) => lossS !== undefined),
    per('replica_loss_seconds', 'The writes that a power cut would lose now.', ({ lossS }) => lossS),
  ];
}

function repositoryGauges({ sections }: HostStatus): Gauge[] {
  const per = gaugesFor(sections.backups?.repositories ?? [], ({ name }) => ({ repository: name }));
  return [
    per(
      'repository_up',
      '1 unless this host has failed to use the repository.',
      (view) => view.error === undefined || isUnplugged(view),
    ),
    per(
      'vault_locked',
      '1 if the store of the vault proved its lock at its set-up. A later failure is a problem.',
      ({ vault }) => vault && vault.mode === 'locked',
    ),
    per('vault_stored_bytes', 'What the restore points in the vault take.', ({ vault }) => vault?.stored),
    per('repository_size_bytes', 'Size of its file system.', ({ size }) => size),
    per('repository_free_bytes', 'Free space of its file system.', ({ free }) => free),
    per('repository_daily_growth_bytes', 'By how much it grows in a day.', ({ perDay }) => perDay),
  ];
}

function vmwareGauges({ sections }: HostStatus): Gauge[] {
  const per = gaugesFor(sections.vmware?.keeper?.hosts ?? [], ({ name }) => ({ host: name }));
  return [
    per(
      'vmware_host_up',
      '1 if that VMware host answers.',
      ({ state, silent }) => state !== undefined && silent === undefined,
    ),
  ];
}
