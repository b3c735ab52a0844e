import { describe, expect, it } from 'vitest';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { bringsHostsDown, deathsOf } from './deaths.ts';

const start = (host: string, startedAt: number, outcome?: 'running' | 'failed') => ({
  ...{ host, startedAt },
  ...(outcome === undefined ? {} : { outcome }),
});
const lost = (...losses: [string, number][]): Map<string, HostLoss> =>
  new Map(losses.map(([host, detectedAt]) => [host, { state: 'fenced', detectedAt }]));
const gone = (state: HostLoss['state']) => new Map<string, HostLoss>([['n2', { state, detectedAt: 5000 }]]);
const ranOn = new Map<string, HostLoss>([
  ['n2', { state: 'fenced', detectedAt: 5000, outlivedFencing: true }],
]);

describe('hosts that died just after they began to start a VM', () => {
  it.each([
    ['during the start', [start('n2', 1000)], lost(['n2', 5000]), 1],
    ['just after it ran', [start('n2', 1000, 'running')], lost(['n2', 50_000]), 1],
    ['long after', [start('n2', 1000, 'running')], lost(['n2', 90_000]), 0],
    ['where it had failed to start before', [start('n2', 1000, 'failed')], lost(['n2', 5000]), 0],
    ['by a clean reboot', [start('n2', 1000, 'running')], gone('left'), 0],
    ['when it is only silent', [start('n2', 1000, 'running')], gone('unfenced'), 0],
    ['when it was cut off, and ran on', [start('n2', 1000, 'running')], ranOn, 0],
    ['before it was asked', [start('n2', 5000)], lost(['n2', 1000]), 0],
    ['together with another one: the power failed', [start('n2', 1000)], lost(['n2', 5000], ['n3', 5500]), 0],
  ])('%s', (_case, attempts, losses, deaths) => {
    expect(deathsOf({ attempts }, undefined, losses, 100_000)).toHaveLength(deaths);
  });

  it('are counted over all failovers of a day, each once', () => {
    const past = { attempts: [start('n2', 1000, 'running')], ends: [], deaths: [{ host: 'n2', at: 5000 }] };
    const vm = { attempts: [start('n3', 60_000)] };
    const deaths = deathsOf(vm, past, lost(['n2', 5000], ['n3', 63_000]), 64_000);
    expect(deaths).toEqual([
      { host: 'n2', at: 5000 },
      { host: 'n3', at: 63_000 },
    ]);
    expect(bringsHostsDown({ deaths })).toBe(true);
    expect(deathsOf({ attempts: [] }, { attempts: [], ends: [], deaths }, new Map(), 25 * 3_600_000)).toEqual(
      [],
    );
  });
});
