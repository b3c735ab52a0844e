import { expect, it } from 'vitest';
import { initialPolicy } from '../../contract/cluster/policy.ts';
import { estimateStop, isTooSlow } from './stopEstimate.ts';
import { estimateNotes } from './stopWords.ts';

const tier = (name, ...vms) => ({ name, vms, readiness: { kind: 'started' } });
const policy = { ...initialPolicy, tiers: [tier('Data', 'db'), tier('Empty'), tier('Rest', 'web')] };
const stop = (uuid, seconds, outcome = 'off', at = 1) => ({ uuid, seconds, outcome, at });
const estimate = (stops, more = {}) =>
  estimateStop({
    ...{ policy, stops, afterVmsS: [4, 10], unseen: [], upsS: undefined },
    vms: ['db', 'web', 'unlisted'].map((name) => ({ uuid: name, name })),
    ...more,
  });
const measured = [stop('db', 100), stop('web', 20), stop('unlisted', 30)];

it('adds up the slowest VM of each tier, the last tier first, and the slowest host', () => {
  const { tiers, totalS } = estimate(measured);
  expect(tiers.map(({ name, seconds }) => `${name} ${seconds}`)).toEqual(['Rest 30', 'Data 100']);
  expect(totalS).toBe(30 + 100 + 10 + 30);
  expect([170, 169].map((upsS) => isTooSlow(estimate(measured, { upsS })))).toEqual([false, true]);
});

it('goes by the newest shutdown of a VM', () => {
  const stops = [stop('db', 900, 'forced', 0), ...measured, stop('db', 50, 'off', 2)];
  expect(estimate(stops).tiers[1].seconds).toBe(50);
});

it('does not take a VM that was forced off early for a quick one', () => {
  const found = estimate([...measured, stop('db', 24, 'forced', 2)]);
  expect(found.tiers[1].seconds).toBe(100);
  expect(estimateNotes(found)[0]).toContain('db (forced off after 24 s)');
});

it('says what it assumes for VMs and hosts that were never measured', () => {
  const found = estimate([stop('web', 20)], { afterVmsS: [4, undefined] });
  expect(found.totalS).toBe(60 + 60 + 30 + 30);
  expect(estimateNotes(found)[0]).toContain('Never measured: unlisted, db. 60 s are assumed for each.');
});

it('proposes a time in which a slow tier gets all of its turn', () => {
  // The first of two tiers gets half of the time until VMs are forced off, which is a minute before the end.
  const { withinS } = estimate([stop('db', 10), stop('web', 300), stop('unlisted', 1)]);
  expect((withinS - 60) / 2).toBe(1.5 * 300);
});
