interface Rule {
  alert: string;
  expr: string;
  /** How long it must hold. The agent renews the metrics every two minutes. */
  for: string;
  severity: 'critical' | 'warning';
  summary: string;
}

/** Kinds of problems that a rule of their own reports. */
const withOwnRule = [
  ...[
    'hypervisor-unreachable',
    'engine-stopped',
    'not-quorate',
    'member-offline',
    'host-failed',
    'link-down',
  ],
  ...['vms-stay-down', 'vms-paused', 'vm-crashed', 'vms-unprotected'],
  ...['vms-not-backed-up', 'backup-damaged', 'backup-repository-unusable'],
].join('|');

const label = (name: string): string => `{{ $labels.${name} }}`;
const [here, vm, host, repository] = ['instance', 'vm', 'host', 'repository'].map(label);

const critical = (alert: string, expr: string, time: string, summary: string): Rule => ({
  ...{ alert, expr, summary },
  ...{ for: time, severity: 'critical' },
});
const warning: typeof critical = (...given) => ({ ...critical(...given), severity: 'warning' });

const rules: readonly Rule[] = [
  critical(
    'MinimeMetricsStale',
    'time() - minime_metrics_timestamp_seconds > 600',
    '5m',
    `The metrics of ${here} are not renewed. See systemctl status minime-agent there.`,
  ),
  critical(
    'MinimeMetricsMissing',
    'max_over_time(minime_metrics_timestamp_seconds[1d]) unless minime_metrics_timestamp_seconds',
    '10m',
    `${here} no longer reports metrics of Minime.`,
  ),
  warning(
    'MinimeStateUnreadable',
    'minime_section_up == 0',
    '10m',
    `${here} cannot read its section ${label('section')}. Run vmcl status there.`,
  ),
  critical('MinimeHypervisorDown', 'minime_hypervisor_up == 0', '5m', `libvirt does not answer on ${here}.`),
  critical('MinimeEngineDown', 'minime_engine_up == 0', '5m', `Corosync does not run on ${here}.`),
  critical('MinimeNoQuorum', 'minime_quorate == 0', '3m', `${here} has no quorum, so it starts no VMs.`),
  critical(
    'MinimeHostOffline',
    'minime_host_online == 0',
    '5m',
    `${here} does not see ${host} in the cluster.`,
  ),
  warning(
    'MinimeLinkDown',
    'minime_link_up == 0 and ignoring (link) minime_host_online == 1',
    '5m',
    `Heartbeat link ${label('link')} from ${here} to ${host} is down.`,
  ),
  critical(
    'MinimeVmDown',
    'minime_vm_wanted == 1 and minime_vm_running == 0',
    '5m',
    `${vm} should run, but does not. Run vmcl check on ${here}.`,
  ),
  warning('MinimeVmUnprotected', 'minime_vm_protected == 0', '30m', `${vm} could not start on another host.`),
  critical(
    'MinimeBackupLate',
    'minime_backup_late{kind="backup"} == 1 or minime_backup_failures{kind="backup"} >= 3',
    '15m',
    `${vm} has no recent restore point in ${repository}.`,
  ),
  critical(
    'MinimeBackupDamaged',
    'minime_backup_damaged == 1',
    '0m',
    `The last restore point of ${vm} in ${repository} is damaged.`,
  ),
  warning(
    'MinimeRepositoryDown',
    'minime_repository_up == 0',
    '30m',
    `${here} cannot use the repository ${repository}.`,
  ),
  warning(
    'MinimeRepositoryNearlyFull',
    'minime_repository_free_bytes / minime_repository_size_bytes < 0.1',
    '30m',
    `Less than 10 % of the repository ${repository} is free.`,
  ),
  critical(
    'MinimeError',
    `minime_problems{level="error", id!~"${withOwnRule}"} > 0`,
    '10m',
    `${here} reports the error ${label('id')}. Run vmcl check there.`,
  ),
  warning(
    'MinimeWarning',
    `minime_problems{level="warning", id!~"${withOwnRule}"} > 0`,
    '30m',
    `${here} reports the warning ${label('id')}. Run vmcl check there.`,
  ),
];

/** A string of JSON is one of YAML too. */
const scalar = (text: string): string => JSON.stringify(text);

/** A rule file for Prometheus. A test keeps `resources/prometheus/minime.rules.yml` equal to it. */
export const alertRules = [
  '# Alert rules for the metrics of Minime, as "vmcl metrics --alert-rules" prints them.',
  'groups:',
  '  - name: minime',
  '    rules:',
  ...rules.flatMap((rule) => [
    `      - alert: ${rule.alert}`,
    `        expr: ${scalar(rule.expr)}`,
    `        for: ${rule.for}`,
    '        labels:',
    `          severity: ${rule.severity}`,
    '        annotations:',
    `          summary: ${scalar(rule.summary)}`,
  ]),
  '',
].join('\n');
