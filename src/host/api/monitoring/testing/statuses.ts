import { type BackupJob, noBackups } from '../../../../contract/backups/backup.ts';
import { type VmBackup } from '../../../../contract/backups/backupStatus.ts';
import type { HostStatus, Sections, Vm } from '../../../../contract/host-api/hostState.ts';
import { noVmware } from '../../../../contract/vmware/vmwareSettings.ts';
import { judge, stateOf } from '../../../../health/judge.ts';
import { GiB, hourMs } from '../../../../util/units.ts';
import { noEngine } from '../../../adapters/linux/pacemaker/compose.ts';
import type { Judged } from '../../../agent/health/readHealth.ts';

export type Monitored = Omit<Sections, 'load' | 'history' | 'trials'>;

const now = 1_700_000_000_000;

export const vmNamed = (name: string, more: Partial<Vm> = {}): Vm => ({
  ...{ uuid: `uuid-${name}`, name, state: 'running', memory: GiB, vcpus: 1, definitionHash: '', disks: [] },
  ...{ autostart: false, protection: { protected: true, findings: [] }, ...more },
});

export const backupOf = (name: string, more: Partial<VmBackup> = {}): VmBackup => ({
  ...{ uuid: `uuid-${name}`, name, job: 'Nightly', repository: 'NAS', points: 7, interval: 24 * hourMs },
  last: { name: 'point', at: now - hourMs, consistency: 'clean', stored: 4096 },
  ...{ late: false, failures: 0, ...more },
});

/** The host n1 of a healthy cluster of three, after `change`. */
export const statusWith = (change?: (sections: Monitored) => void): Judged =>
  judgedAlone(hostStatusWith(change));

/** As if no other host had been asked. */
export function judgedAlone(status: HostStatus, self = 'n1'): Judged {
  const reports = [{ host: self, status }];
  return { ...judge(stateOf(reports, { id: 'c', name: 'lab' })), self, status, reports };
}

export const jobFor = (vms: BackupJob['vms'], more: Partial<BackupJob> = {}): BackupJob => ({
  ...{
    name: 'Nightly',
    repository: 'NAS',
    vms,
    limit: 0,
    verify: 'no',
    schedule: { days: [1], times: ['02:00'] },
  },
  ...{ retention: { last: 3, days: 0, weeks: 0, months: 0, years: 0 }, ...more },
});

export function hostStatusWith(change: (sections: Monitored) => void = () => undefined): HostStatus {
  const settings = { ...noBackups, jobs: [jobFor({ kind: 'all', except: ['uuid-spare', 'uuid-db'] })] };
  const peers = () => ['n2', 'n3'].map((peer) => ({ peer, connected: true, latencyUs: 250 }));
  const sections: Monitored = {
    system: {
      ...{ hostname: 'n1', nodeName: 'n1', machineId: 'm', kernel: '6.1', bootedAt: 0, vmclVersion: '1.2.3' },
      distribution: { id: 'debian', version: '12', prettyName: 'Debian 12' },
      ...{ hypervisor: { kind: 'libvirt', reachable: true }, problems: [] },
    },
    vms: {
      vms: [vmNamed('web'), vmNamed('spare', { state: 'shut-off' })],
      storage: [{ folder: '/srv/vms', source: 'nas:/vms', shared: true, space: { size: 1000, free: 500 } }],
    },
    cluster: {
      ...{ engine: 'running', name: 'lab', quorate: true, votes: { expected: 3, total: 3, needed: 2 } },
      members: ['n1', 'n2', 'n3'].map((name, index) => ({ name, nodeId: index + 1, online: true })),
      links: [0, 1].map((link) => ({ link, localAddress: '192.0.2.1', peers: peers() })),
      ...{
        fencing: {
          ...noEngine.fencing,
          method: 'sbd-disk',
          enabled: true,
          watchdog: { device: '/dev/watchdog' },
        },
        quorumDisks: [],
        problems: [],
      },
    },
    quorumDisks: { disks: [] },
    policy: { policy: null, maintenance: {}, problems: [] },
    failover: { rejoined: true, problems: [] },
    vmware: { settings: noVmware, moves: [], problems: [] },
    backups: {
      ...{ revision: 1, settings, vms: [backupOf('web')], tasks: [], problems: [] },
      repositories: [
        { name: 'NAS', folder: '/srv/backup', id: 'r', size: 100 * GiB, free: 40 * GiB, perDay: GiB },
      ],
    },
  };
  change(sections);
  return { at: now, sections, errors: [] };
}

/** Makes it a host without others, whose VM has a local disk. */
export function alone({ cluster, vms }: Monitored): void {
  Object.assign(cluster, { members: cluster.members.slice(0, 1), links: [], fencing: noEngine.fencing });
  delete cluster.votes;
  vms.vms = [vmNamed('web', { protection: { protected: true, alone: true, findings: [] } })];
}
