import { describe, expect, it } from 'vitest';
import type { LoadSample } from '../../../contract/host-api/load.ts';
import { chartPoints, joinSamples, labelSide } from './loadSeries.ts';

const hour = 3_600_000;
const at = (ms: number, cpuPercent = 10): LoadSample => ({ at: ms, cpuPercent, memoryUsed: 1 });

describe('load over time', () => {
  it('puts the label of a recent mark to the left of its line, where it has room', () =>
    expect([1, hour - 1].map((mark) => labelSide(mark, 0, hour))).toEqual([
      'insideTopLeft',
      'insideTopRight',
    ]));

  it('joins stored and new samples, without duplicates and without samples that are too old', () => {
    const joined = joinSamples([at(hour), at(hour + 3)], [at(1), at(hour + 3), at(hour + 5)], hour + 5);
    expect(joined.map((sample) => sample.at)).toEqual([hour, hour + 3, hour + 5]);
  });

  it('shows the span that ends now, and nothing before it', () => {
    const points = chartPoints([at(0, 1), at(hour, 2), at(2 * hour - 60_000, 3)], 'hour', 2 * hour);
    expect(points.flatMap(({ cpu }) => cpu ?? [])).toEqual([2, 3]);
  });

  it('never draws more than a few hundred points, and averages', () => {
    const samples = Array.from({ length: 1800 }, (_, index) => at(index * 2000, index % 2 === 0 ? 0 : 100));
    const points = chartPoints(samples, 'hour', hour);
    expect(points.length).toBeLessThanOrEqual(241);
    expect(points[100]?.cpu).toBeGreaterThan(30);
    expect(points[100]?.cpu).toBeLessThan(70);
  });

  it('breaks the line where samples are missing, measured by the usual interval of the span', () => {
    const samples = [at(0), at(60_000), at(600_000), at(660_000)];
    expect(chartPoints(samples, 'hour', hour).map(({ cpu }) => cpu === null)).toEqual([
      false,
      false,
      true,
      false,
      false,
    ]);
    expect(new Set(chartPoints(samples, 'day', hour).map(({ cpu }) => cpu !== null))).toEqual(
      new Set([true]),
    );
  });

  it('draws nothing without samples', () => expect(chartPoints([], 'day', 5)).toEqual([]));
});
