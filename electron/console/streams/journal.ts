import {
  type LogGroup,
  type LogQuery,
  type LogTime,
  maxLogLines,
} from '../../../src/contract/host-api/hostLog.ts';

/** Units and programs of each group. Those that a host does not have are ignored. */
const units: Record<Exclude<LogGroup, 'important' | 'kernel' | 'all'>, readonly string[]> = {
  minime: ['minime-agent', 'minime-shutdown'],
  cluster: ['corosync', 'pacemaker', 'sbd', 'corosync-qdevice'],
  vms: [
    'libvirtd',
    'virtqemud',
    'virtlogd',
    'virtlockd',
    'virtnetworkd',
    'virtstoraged',
    'virtnodedevd',
    'virtsecretd',
    'virtnwfilterd',
    'libvirt-guests',
  ],
};

const since: Record<LogTime, string> = {
  hour: '--since=-1h',
  day: '--since=-1d',
  week: '--since=-7d',
  boot: '--boot',
};

/** The fields of an entry that the page uses. */
const fields = 'MESSAGE,PRIORITY,SYSLOG_IDENTIFIER,_COMM';

/** The arguments of journalctl for the existing entries, followed by new ones. Pure. */
export const journalArguments = ({ group, priority, since: from }: LogQuery): string[] => [
  ...['--follow', '--quiet', '--output=json', `--output-fields=${fields}`, `--lines=${maxLogLines}`],
  ...[`--priority=${priority}`, since[from]],
  ...matches(group),
];

/** The arguments of journalctl for the latest entries about the cluster and its VMs, as plain text. Pure. */
export const latestJournalArguments = (lines: number): string[] => [
  ...['--no-pager', '--quiet', '--utc', '--output=short-iso-precise', `--lines=${lines}`],
  ...matches('important'),
];

/**
 * Calls from other hosts, disks of restore points for VMs, and what admins have changed. Selected by identifier,
 * because the first unit's sshd also logs every connection, the second one has many instances, and the third is none.
 */
const byIdentifier = ['minime-dispatch', 'minime-restore-points', 'minime-changes'].map(
  (name) => `SYSLOG_IDENTIFIER=${name}`,
);

/**
 * `+` separates alternatives. Within an alternative, values of the same field are combined with OR, different
 * fields with AND.
 */
function matches(group: LogGroup): string[] {
  switch (group) {
    case 'all':
      return [];
    case 'kernel':
      return ['_TRANSPORT=kernel'];
    case 'important': {
      const kernelErrors = ['_TRANSPORT=kernel', ...[0, 1, 2, 3].map((level) => `PRIORITY=${level}`)];
      return [...ofUnits(Object.values(units).flat()), '+', ...byIdentifier, '+', ...kernelErrors];
    }
    case 'minime':
      return [...ofUnits(units.minime), '+', ...byIdentifier];
    case 'cluster':
    case 'vms':
      return ofUnits(units[group]);
  }
}

/** Messages from the units, and from systemd about them. */
function ofUnits(names: readonly string[]): string[] {
  const services = names.map((name) => `${name}.service`);
  return [
    ...services.map((name) => `_SYSTEMD_UNIT=${name}`),
    '+',
    '_PID=1',
    ...services.map((name) => `UNIT=${name}`),
  ];
}
