import { spawnSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Judged } from '../../agent/health/readHealth.ts';
import { alertRules } from './alertRules.ts';
import { metricsOf } from './metrics.ts';
import { alone, backupOf, type Monitored, statusWith, vmNamed } from './testing/statuses.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-promtool-'));
  await writeFile(join(folder, 'rules.yml'), alertRules);
});
afterAll(() => rm(folder, { recursive: true }));

function promtool(args: string[], input = ''): string {
  const { status, stdout, stderr, error } = spawnSync('promtool', args, {
    cwd: folder,
    input,
    encoding: 'utf8',
  });
  expect(status, `${error?.message ?? ''}${stdout}${stderr}`).toBe(0);
  return stdout + stderr;
}

it('accepts the metrics without a remark, whatever names contain', () => {
  const name = 'a"b\\c\nd\u001b\r\t\u202e größe{}';
  const status = statusWith(({ vms, backups }) => {
    vms.vms.push(vmNamed(name, { state: 'crashed' }));
    backups.vms.push(backupOf(name), backupOf(name));
  });
  expect(promtool(['check', 'metrics'], metricsOf(status))).toBe('');
});

it('accepts the alert rules', () => {
  expect(promtool(['check', 'rules', '--lint-fatal', 'rules.yml'])).toContain('SUCCESS');
});

/** An hour of scrapes of the real metrics. `timestamps`: what the agent wrote, in promtool's notation. */
function scrapes(status: Judged, timestamps = '0+60x60') {
  const samples = [...metricsOf(status).matchAll(/^(minime_\w+)(?:\{(.*)\})? (\S+)$/gm)];
  return samples.map(([, name, labels, value]) => ({
    series: `${name}{instance="n1",job="node",${labels ?? ''}}`,
    values: name === 'minime_metrics_timestamp_seconds' ? timestamps : `${value}+0x60`,
  }));
}

const changed = (change: (sections: Monitored) => unknown) => scrapes(statusWith(change));
const problem = { title: 'Something is wrong.', host: 'n1' };

function cut({ cluster }: Monitored, host: string, links: number[]): void {
  for (const { link, peers } of cluster.links)
    for (const peer of peers) if (peer.peer === host && links.includes(link)) peer.connected = false;
}

/** The one alert that each case must raise. */
const cases: [alert: string | null, when: string, series: ReturnType<typeof scrapes>][] = [
  [null, 'all is well', scrapes(statusWith())],
  [null, 'a host is alone', changed(alone)],
  ['MinimeMetricsStale', 'the agent has died', scrapes(statusWith(), '0+0x60')],
  ['MinimeMetricsMissing', 'the file is gone', scrapes(statusWith(), '0+60x5 stale')],
  ['MinimeStateUnreadable', 'a section is missing', changed((all) => Reflect.deleteProperty(all, 'policy'))],
  [
    'MinimeHypervisorDown',
    'libvirt is silent',
    changed(({ system, vms }) => {
      system.hypervisor.reachable = false;
      system.problems = [{ ...problem, id: 'hypervisor-unreachable', severity: 'error' }];
      vms.vms = [vmNamed('web', { state: 'unknown' })];
    }),
  ],
  [
    'MinimeEngineDown',
    'Corosync is off',
    changed(({ cluster }) => Object.assign(cluster, { engine: 'stopped', quorate: false })),
  ],
  ['MinimeNoQuorum', 'quorum is lost', changed(({ cluster }) => Object.assign(cluster, { quorate: false }))],
  [
    'MinimeHostOffline',
    'a host is gone with its links',
    changed((all) => {
      all.cluster.members.splice(2, 1, { name: 'n3', nodeId: 3, online: false });
      cut(all, 'n3', [0, 1]);
    }),
  ],
  ['MinimeLinkDown', 'one link is cut', changed((all) => cut(all, 'n2', [1]))],
  [
    'MinimeVmDown',
    'a VM has crashed',
    changed(({ vms }) => vms.vms.push(vmNamed('db', { state: 'crashed' }))),
  ],
  [
    'MinimeVmUnprotected',
    'a VM has a local disk',
    changed(({ vms }) => vms.vms.push(vmNamed('db', { protection: { protected: false, findings: [] } }))),
  ],
  [
    'MinimeBackupLate',
    'a backup is late',
    changed(({ backups }) => backups.vms.push(backupOf('db', { late: true }))),
  ],
  [
    'MinimeBackupDamaged',
    'a point is damaged',
    changed(({ backups }) => backups.vms.push(backupOf('db', { damage: 'x' }))),
  ],
  [
    'MinimeRepositoryDown',
    'a disk is unplugged',
    changed(({ backups }) =>
      backups.repositories.push({
        name: 'USB',
        folder: '/usb',
        error: { kind: 'not-found', message: 'Gone.' },
      }),
    ),
  ],
  [
    'MinimeRepositoryNearlyFull',
    'room is short',
    changed(({ backups }) => backups.repositories.push({ name: 'USB', folder: '/usb', size: 100, free: 9 })),
  ],
  [
    'MinimeError',
    'fencing has failed',
    changed(({ cluster }) => cluster.problems.push({ ...problem, id: 'fencing-failed', severity: 'error' })),
  ],
  [
    'MinimeWarning',
    'fencing is untested',
    changed(({ policy }) =>
      policy.problems.push({ ...problem, id: 'fencing-never-tested', severity: 'warning' }),
    ),
  ],
];

it('has a case for each rule', () => {
  const alerts = [...alertRules.matchAll(/alert: (\w+)/g)].map(([, name]) => name);
  expect(cases.flatMap(([alert]) => alert ?? [])).toEqual(alerts);
});

it.each(cases)('raises %s, and nothing else, when %s', async (alert, _when, series) => {
  const firing = {
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: '50m',
    exp_samples: alert === null ? [] : [{ labels: `{alertname="${alert}"}`, value: 1 }],
  };
  const tests = [{ interval: '1m', input_series: series, promql_expr_test: [firing] }];
  // JSON is YAML.
  await writeFile(join(folder, 'test.yml'), JSON.stringify({ rule_files: ['rules.yml'], tests }));
  expect(promtool(['test', 'rules', 'test.yml'])).toContain('SUCCESS');
});
