import { describe, expect, it } from 'vitest';
import type { Finding } from '../../../contract/finding.ts';
import type { Judged } from '../../agent/health/readHealth.ts';
import { alertRules } from './alertRules.ts';
import { metricsOf } from './metrics.ts';
import { pluginDetails, pluginLine, verdictOf } from './pluginOutput.ts';
import { alone, backupOf, type Monitored, statusWith, vmNamed } from './testing/statuses.ts';

const seriesOf = (status: Judged): string[] => metricsOf(status).split('\n');
const lineOf = (status: Judged): string => pluginLine(verdictOf(status));

const linkDown: Finding = { id: 'serial-heartbeat-down', severity: 'warning', title: 'Link 1 is down.' };
const staysDown: Finding = {
  ...{ id: 'vms-stay-down', severity: 'error', host: 'n2', title: '1 VM of n2 could not be started.' },
  down: [{ uuid: 'uuid-db', name: 'db' }],
};

describe('metrics', () => {
  it('are in base units', () => {
    const backup = 'vm="web",uuid="uuid-web",backup_job="Nightly",repository="NAS",kind="backup"';
    expect(seriesOf(statusWith())).toEqual(
      expect.arrayContaining([
        'minime_metrics_timestamp_seconds 1700000000',
        'minime_quorate 1',
        'minime_link_latency_seconds{link="1",host="n3"} 0.00025',
        `minime_backup_last_timestamp_seconds{${backup}} 1699996400`,
        `minime_backup_last_stored_bytes{${backup}} 4096`,
        'minime_repository_free_bytes{repository="NAS"} 42949672960',
      ]),
    );
  });

  it('want the VMs that a fault has stopped, not those that an admin has, and omit unknown ones', () => {
    const status = statusWith(({ vms, failover }) => {
      vms.vms = [
        vmNamed('off', { state: 'shut-off' }),
        vmNamed('held', { state: 'paused', pause: { reason: 'admin', disks: [] } }),
        vmNamed('full', { state: 'paused', pause: { reason: 'no-space', disks: [] } }),
        vmNamed('silent', { state: 'unknown' }),
      ];
      failover.problems = [staysDown];
    });
    expect(seriesOf(status).filter((line) => line.startsWith('minime_vm_wanted'))).toEqual([
      'minime_vm_wanted{vm="off",uuid="uuid-off"} 0',
      'minime_vm_wanted{vm="held",uuid="uuid-held"} 0',
      'minime_vm_wanted{vm="full",uuid="uuid-full"} 1',
      'minime_vm_wanted{vm="db",uuid="uuid-db"} 1',
    ]);
  });

  it('give no age for a VM that was never backed up', () => {
    const { last: _, ...never } = backupOf('web', { points: 0 });
    const text = metricsOf(statusWith(({ backups }) => backups.vms.splice(0, 1, never)));
    expect(text).toContain('minime_backup_restore_points{');
    expect(text).not.toContain('minime_backup_last');
  });

  it('have nothing about quorum, links, fencing or protection on a host that is alone', () => {
    const text = metricsOf(statusWith(alone));
    expect(text).toContain('minime_vm_running{vm="web",uuid="uuid-web"} 1');
    expect(text).not.toMatch(/minime_(quorate|votes|link|fencing|engine|host_online|vm_protected|problems)/);
  });

  it('have their alert rules in the repository', async () => {
    await expect(alertRules).toMatchFileSnapshot('../../../../resources/prometheus/minime.rules.yml');
  });
});

describe('the line of the Nagios plugin', () => {
  it('is followed by one line for each problem, without performance data', () => {
    const problem = { ...linkDown, title: 'a|b.', cause: 'c\n|d.', remedy: 'e\r|f.' };
    const details = pluginDetails(statusWith(({ cluster }) => cluster.problems.push(problem)));
    expect(details).toBe('warning: a/b. c /d. e /f.\n');
  });

  it('sums up a healthy host', () => {
    expect(lineOf(statusWith())).toBe(
      'MINIME OK - 3 hosts online, 1 VM running, 1 backed up | hosts_online=3;;;0;3 links_up=4;;;0;4 ' +
        'vms_wanted=1;;;0 vms_running=1;;;0 vms_unprotected=0;;;0 backups_late=0;;;0 oldest_backup=3600s;;;0 ' +
        'repository_free=42949672960B;;;0\n',
    );
  });

  it('does not warn of what a host that is alone cannot have', () => {
    expect(lineOf(statusWith(alone))).toMatch(
      /^MINIME OK - 1 VM running, 1 backed up \| vms_wanted=1\S+ vms_running=1\S+ backups_late/,
    );
  });

  it.each<[string, (sections: Monitored) => unknown]>([
    ['WARNING - Link 1 is down |', ({ cluster }) => cluster.problems.push(linkDown, linkDown)],
    [
      'CRITICAL - 2 problems: 1 VM of n2 could not be started; Link 1 is down |',
      ({ cluster, failover }) => [cluster.problems.push(linkDown), failover.problems.push(staysDown)],
    ],
    ['CRITICAL - n1: db has crashed |', ({ vms }) => vms.vms.push(vmNamed('db', { state: 'crashed' }))],
    [
      'WARNING - 1 running VM could not start on another host |',
      ({ vms }) => vms.vms.push(vmNamed('db', { protection: { protected: false, findings: [] } })),
    ],
    [
      'CRITICAL - n1: /x is 99 % full |',
      ({ vms }) =>
        vms.storage?.push({ folder: '/x', source: 'x', shared: false, space: { size: 100, free: 1 } }),
    ],
    ['OK', ({ system }) => system.problems.push({ ...linkDown, severity: 'info' })],
  ])('says %s', (expected, change) => {
    expect(lineOf(statusWith(change))).toContain(`MINIME ${expected}`);
  });

  it('ignores an acknowledged problem until it gets worse', () => {
    const stateWith = (severity: Finding['severity']) =>
      lineOf(
        statusWith(({ cluster, policy }) => {
          cluster.problems = [{ ...linkDown, severity }];
          policy.acknowledged = [
            {
              problem: 'serial-heartbeat-down||',
              title: linkDown.title,
              severity: 'warning',
              by: 'a',
              at: 0,
            },
          ];
        }),
      ).split(' ')[1];
    expect([stateWith('warning'), stateWith('error')]).toEqual(['OK', 'CRITICAL']);
  });

  it('stays one short line with one bar, whatever names contain', () => {
    const name = `a|b=1\nc\u001b[2J${'x'.repeat(5000)}`;
    const line = lineOf(statusWith(({ vms }) => vms.vms.push(vmNamed(name, { state: 'crashed' }))));
    expect(line).toMatch(/^[^|\p{Cc}]+ \| hosts_online=[^|\n]+\n$/u);
    expect(line.length).toBeLessThan(1024);
  });
});
