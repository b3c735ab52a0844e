import { expect, it } from 'vitest';
import { restorePoints } from '../../../../testing/fixtures/backups.ts';
import { bestOf, datedSlots, heightsOf, lanePath, lanesOf, rulesThatKeep, slotsOf } from './timeLine.ts';

const found = restorePoints();
const slots = slotsOf(found);
const retention = { last: 2, days: 3, weeks: 0, months: 0, years: 0 };

it('shows all restore points in the order of their times, also those that cannot be used', () => {
  expect(slots).toHaveLength(10);
  expect(slots[0]).toMatchObject({ problem: expect.any(String) });
  expect(slots.map(({ at }) => at)).toEqual(slots.map(({ at }) => at).sort((one, other) => one - other));
  const heights = heightsOf(slots);
  expect(heights[0]).toBe(0);
  expect(heights[1]).toBe(1);
  expect(Math.min(...heights.slice(1))).toBeGreaterThan(0.1);
});

it('proposes the latest restore point that is not known to be damaged', () => {
  const problems = { at: 1, problems: ['The disk vda is damaged.'] };
  const damaged = found.points.map((point, index) => (index > 6 ? { ...point, verified: problems } : point));
  expect(found.points.length).toBeGreaterThan(7);
  expect(bestOf(slotsOf({ ...found, points: damaged }))?.name).toBe(found.points[6]?.name);
  expect(bestOf(slots.slice(0, 1))).toBe(slots[0]);
  expect(bestOf([])).toBeUndefined();
});

it('shows which rules keep a restore point, and that damaged ones take no place of good ones', () => {
  const lanes = lanesOf(slots, retention);
  expect(lanes.map(({ kind }) => kind)).toEqual(['consistent', 'verified', 'boots', 'kept', 'last', 'days']);
  expect(lanes.find(({ kind }) => kind === 'last')?.marks.lastIndexOf(undefined)).toBe(7);
  expect(lanesOf(slots, undefined).map(({ kind }) => kind)).not.toContain('last');
  const problems = { at: 1, problems: ['The disk vda is damaged.'] };
  const damaged = found.points.map((point, index) =>
    index === 8 ? { ...point, verified: problems } : point,
  );
  const rules = rulesThatKeep(damaged, { ...retention, days: 0 });
  expect([...rules].filter(([, kept]) => kept.length > 0).map(([name]) => name)).toEqual(
    found.points.slice(-3).map(({ name }) => name),
  );
});

it('draws damage in a shape of its own', () => {
  const lane = { kind: 'verified' as const, marks: ['good', undefined, 'bad'] as const };
  expect(lanePath({ ...lane, marks: [...lane.marks] }, 'good')).toBe('M0.1 .3h.8v.4h-.8z');
  expect(lanePath({ ...lane, marks: [...lane.marks] }, 'bad')).toBe('M2.1 0h.8v1h-.8z');
});

it('spreads the dates evenly', () => {
  expect(datedSlots(3, 6)).toEqual([0, 1, 2]);
  expect(datedSlots(300, 6)).toEqual([25, 75, 125, 175, 225, 275]);
});

it("the rules count the host's months, wherever the console is", () => {
  const evenings = slots
    .flatMap(({ point }) => point ?? [])
    .slice(0, 3)
    .map((point, day) => ({
      ...point,
      verified: undefined,
      name: `${['2026-12-31', '2027-01-01', '2027-01-02'][day]}T04-00-00Z`,
      timeZones: ['America/Chicago'],
    }));
  const rules = rulesThatKeep(evenings, { last: 0, days: 0, weeks: 0, months: 2, years: 0 });
  expect([...rules.values()]).toEqual([[], ['months'], ['months']]);
});
