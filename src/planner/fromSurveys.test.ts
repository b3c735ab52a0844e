import { describe, expect, it } from 'vitest';
import type { SurveyedHost } from './fromSurveys.ts';
import { fromSurveys } from './fromSurveys.ts';
import { plan } from './plan.ts';
import { GB, hostsOf, policy, vm } from './testing/cluster.ts';

const survey = (host: string, more: Partial<SurveyedHost> = {}): SurveyedHost => ({
  host,
  memoryTotal: 64 * GB,
  memoryFree: 32 * GB,
  cores: 16,
  cpuPercent: 10,
  running: [],
  ...more,
});
const running = (name: string, starting = false) => ({
  uuid: `uuid-${name}`,
  name,
  memory: GB,
  vcpus: 1,
  starting,
});

describe('planner input from host surveys', () => {
  it.each([
    [undefined, false],
    [true, true],
  ])('a failed trial with a replica (%s) excludes its holder: %s', (replicated, excludes) => {
    const { vms } = fromSurveys([
      survey('n1', { running: [{ ...running('a'), replicated: true }] }),
      survey('n2', {
        replicas: [{ uuid: 'uuid-a', name: 'a', from: 'n1', lossS: 5 }],
        trials: [{ uuid: 'uuid-a', failure: 'a disk is not there', replicated }],
      }),
    ]);
    expect(vms[0].excludedHosts.some(({ host }) => host === 'n2')).toBe(excludes);
  });

  it("includes the hosts' figures, where VMs run, and why a host takes none", () => {
    const { hosts, vms } = fromSurveys([
      survey('n2', { unavailable: 'it is in maintenance', running: [{ ...running('a'), cpuPercent: 40 }] }),
    ]);
    expect(hosts).toEqual([
      {
        name: 'n2',
        memoryTotal: 64 * GB,
        memoryFree: 32 * GB,
        cores: 16,
        cpuPercent: 10,
        unavailable: 'it is in maintenance',
      },
    ]);
    expect(vms).toEqual([{ uuid: 'uuid-a', name: 'a', host: 'n2', memory: GB, vcpus: 1, cpuPercent: 40 }]);
  });

  it.each([
    [false, false, 'n2'],
    [true, false, 'n3'],
    [false, true, 'n2'],
    [true, true, 'n2'],
  ])('counts a VM once if two hosts report it (starting: %s, %s)', (there, elsewhere, expected) => {
    const surveys = [
      survey('n3', { running: [running('a', elsewhere)] }),
      survey('n2', { running: [running('a', there)] }),
    ];
    expect(fromSurveys(surveys).vms).toMatchObject([{ uuid: 'uuid-a', host: expected }]);
  });

  it('places nothing on a silent host, and ignores it when balancing the others', () => {
    const surveys = [survey('n2', { memoryFree: 20 * GB }), survey('n3')];
    const input = fromSurveys(surveys, [{ host: 'n4', unavailable: 'it does not answer' }]);
    const result = plan({
      ...input,
      vms: [...input.vms, vm('a', 4), vm('b', 4)],
      policy: policy(['a', 'b']),
      failed: ['n1'],
    });
    expect(hostsOf(result)).toEqual({ a: 'n3', b: 'n3' });
    const refused = result.vms[0]?.refused.find((one) => one.host === 'n4');
    expect(refused?.reasons).toEqual([{ kind: 'unavailable', detail: 'it does not answer' }]);
  });

  it('knows from trials which devices a VM needs, and how many each host has', () => {
    const device = { type: 'GPU 10de:1eb8', needed: 1 };
    const { hosts, vms } = fromSurveys([
      survey('n1', { running: [running('a')] }),
      survey('n2', {
        trials: [
          { uuid: 'uuid-b', devices: [{ ...device, free: 1 }] },
          { uuid: 'uuid-a', devices: [{ ...device, free: 2 }] },
        ],
      }),
    ]);
    expect(vms[0]?.devices).toEqual({ 'GPU 10de:1eb8': 1 });
    expect(hosts.map(({ devices }) => devices)).toEqual([undefined, { 'GPU 10de:1eb8': 2 }]);
  });

  it('uses trials to decide where a VM can start', () => {
    const trials = [{ uuid: 'uuid-a' }];
    const failed = [{ uuid: 'uuid-a', failure: 'no bridge vmbr7' }];
    const { vms } = fromSurveys([
      survey('n1', { running: [running('a')] }),
      survey('n2', { trials }),
      survey('n3', { trials: failed }),
    ]);
    expect(vms[0]).toMatchObject({
      provedHosts: ['n2'],
      excludedHosts: [{ host: 'n3', reason: 'its trial start there failed: no bridge vmbr7' }],
    });
  });
});
