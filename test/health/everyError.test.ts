import { readdirSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Finding } from '../../src/contract/finding.ts';
import { stateOf } from '../../src/health/judge.ts';
import { selectOpenProblems } from '../../src/health/problems/concerns.ts';
import { backupSummary } from '../../src/host/agent/backupSummary.ts';
import { readHealth } from '../../src/host/agent/health/readHealth.ts';
import { RoutineReports } from '../../src/host/agent/routineReports.ts';
import { statusText } from '../../src/host/api/cli/statusText.ts';
import { metricsOf } from '../../src/host/api/monitoring/metrics.ts';
import { verdictOf } from '../../src/host/api/monitoring/pluginOutput.ts';
import { hostStatusWith, type Monitored } from '../../src/host/api/monitoring/testing/statuses.ts';
import { setNotifications } from '../../src/host/cluster/notify/settings.ts';
import { FakeHost } from '../../src/host/testing/fakeHost.ts';

const contract = new URL('../../src/contract/', import.meta.url);
const ids = [
  'findingIds.ts',
  ...readdirSync(new URL('finding-ids', contract)).map((file) => `finding-ids/${file}`),
]
  .flatMap((file) => [...readFileSync(new URL(file, contract), 'utf8').matchAll(/[|=] '([\w-]+)'/g)])
  .map(([, id]) => id as Finding['id']);

/** Every list of problems that a host reports. */
const places: Record<string, (sections: Monitored, problems: Finding[]) => unknown> = {
  ...Object.fromEntries(
    Object.entries(hostStatusWith().sections)
      .filter(([, section]) => 'problems' in section)
      .map(([name]) => [name, (sections, problems) => Object.assign(sections[name], { problems })]),
  ),
  'a quorum disk': ({ quorumDisks }, problems) =>
    quorumDisks.disks.push({
      home: 'n2',
      source: '',
      size: 1,
      used: 0,
      readOnly: false,
      lastSyncAt: 0,
      definitions: [],
      problems,
    }),
  'the last sync': ({ quorumDisks }, problems) =>
    Object.assign(quorumDisks, { sync: { last: { problems } } }),
};

/** The section `cluster` says the same, from the links and the places of the disks. */
const toldOtherwise = ['cluster link-down', 'the last sync quorum-disk-not-here'];

it.each(Object.entries(places))(
  'every error that another host reports in %s is in all six reports',
  async (place, put) => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-errors-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const fake = new FakeHost(folder);
    fake.engine = { ...fake.engine, ...hostStatusWith().sections.cluster };
    const channels = { email: null, webhook: null, ping: { url: 'https://monitor.example.net/x' } };
    await setNotifications(fake.host, channels, { revision: 0, by: 'admin' });

    const silentAbout = async (id: Finding['id'], problems: Finding[]): Promise<string[]> => {
      const call = async (name: string) =>
        hostStatusWith((sections) => {
          sections.system.nodeName = name;
          if (name !== 'n1') sections.vms.vms = [];
          if (name === 'n2') put(sections, problems);
        });
      Object.assign(fake.host.peers, { call });
      fake.pings.length = 0;
      await new RoutineReports(fake.host, 'n1').look();
      const judged = await readHealth(fake.host, { read: () => call('n1'), withRoom: false });
      const told = {
        overview: selectOpenProblems(stateOf(judged.reports, undefined)).some(
          ({ finding }) => finding.id === id,
        ),
        status: statusText(judged).includes('error: Broken.'),
        check: verdictOf(judged).state === (id.startsWith('section-') ? 'UNKNOWN' : 'CRITICAL'),
        metrics: metricsOf(judged).includes(`minime_problems{id="${id}",level="error"} 1`),
        ping: fake.pings.length === 0,
        summary: backupSummary(judged, 0).lines.includes('Error: Broken.'),
      };
      return Object.entries(told).flatMap(([report, says]) => (says ? [] : `${report} ${id}`));
    };

    expect(ids.length).toBeGreaterThan(300);
    expect(await silentAbout('no-quorum', [])).toHaveLength(6);
    for (const id of [...ids, 'of-a-newer-host' as Finding['id']].filter(
      (one) => !toldOtherwise.includes(`${place} ${one}`),
    ))
      expect(await silentAbout(id, [{ id, severity: 'error', title: 'Broken.' }])).toEqual([]);
  },
);
