import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { HostStatus } from '../../../src/contract/host-api/hostState.ts';
import { metricsOf } from '../../../src/host/api/monitoring/metrics.ts';
import { statusWith } from '../../../src/host/api/monitoring/testing/statuses.ts';
import { lost, lostFields } from '../lost.ts';
import { shownBy } from './shown.ts';
import { SingleHost, stateFolder, VmwareFixture } from './vmwareFixture.ts';

/** Returns what the present output lacks. */
type Comparison = (now: string, then: string) => string[];

const keepsAll =
  (partsOf: (text: string) => string[] | null): Comparison =>
  (now, then) =>
    partsOf(then)?.filter((part) => partsOf(now)?.includes(part) !== true) ?? [
      'the sample has nothing to compare',
    ];

function storedIn(status: string): object {
  const { sections } = JSON.parse(status) as HostStatus;
  return { ...shownBy(sections), failovers: sections.history?.failovers, alone: sections.cluster?.alone };
}

/** By the second column of `commands.tsv`, or by the first where that says `own`. */
const comparisons: Record<string, Comparison> = {
  text: lost,
  values: (now, then) => lost(JSON.parse(now), JSON.parse(then)),
  types: (now, then) => lostFields(JSON.parse(now), JSON.parse(then)),
  status: (now, then) => lost(storedIn(now), storedIn(then)),
  // Each series with the names of its labels.
  metrics: keepsAll((text) => text.replace(/="(?:\\.|[^"])*"| \S+$/gm, '').match(/^\w.*/gm)),
  'alert-rules': keepsAll((text) => text.match(/alert: \w+/g)),
  check: keepsAll((text) => text.match(/^MINIME \w+ - (?=[^|\n]+\| .+\n$)|\w+=(?=\d)/g)),
  'check-usage': keepsAll((text) => text.match(/^MINIME \w+ - /)),
};

describe.each(VmwareFixture.all().map((one) => [one.facts.release, one] as const))(
  'vmcl on the single host of %s',
  (_release, fixture) => {
    const { facts } = fixture;
    let host: SingleHost;
    beforeAll(async () => {
      host = await SingleHost.open(fixture, facts.at);
    });
    afterAll(() => host.files.discard());

    test.each(fixture.commands)('$name', async ({ name, how, code, args, output }) => {
      const compare = comparisons[how === 'own' ? name : how];
      expect(compare?.(await host.vmcl(args, code), fixture.text(output))).toEqual([]);
    });

    test.each(fixture.lines('single/restored.sha256'))(
      'restores a point, byte for byte (%#)',
      async (line) => {
        const [sum, uuid = '', point = ''] = line.split(/ +|\//);
        expect(await host.restoredSum(uuid, point)).toBe(sum);
      },
    );

    test('gives the sealed management board to its fence agent', async () => {
      await host.vmcl('vmware board esxi-1');
      expect(host.files.lines('single/board.txt')).toEqual(expect.arrayContaining(facts.boardInput));
    });

    test('finds the folder that metrics.json names', async () => {
      const { files } = host;
      const setting = files.json<{ folder: string }>(`${stateFolder}/metrics.json`);
      const folder = files.path('single/host', setting.folder);
      writeFileSync(files.path(stateFolder, 'metrics.json'), JSON.stringify({ ...setting, folder }));
      mkdirSync(folder, { recursive: true });
      writeFileSync(`${folder}/minime.prom`, '');
      await host.vmcl('metrics --no-textfile');
      expect(files.names(`single/host${setting.folder}`)).toEqual([]);
    });

    test('still has the metrics and labels that need a cluster', () => {
      const status = statusWith(({ cluster, vmware }) => {
        cluster.problems.push({ id: 'serial-heartbeat-down', severity: 'warning', title: 'Link 1 is down.' });
        vmware.keeper = { hosts: [{ name: 'e1' }], progress: {} };
      });
      const series = metricsOf(status).match(/^\w.*/gm)?.join('\n') ?? '';
      expect(series.match(/^\w+/gm)).toEqual(expect.arrayContaining(facts.metricNames));
      expect(series.match(/\w+(?==")/g)).toEqual(expect.arrayContaining(facts.metricLabels));
    });
  },
);
