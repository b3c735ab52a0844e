import { type LoadSample, type LoadSpan, loadSpanMs } from '../../../contract/host-api/load.ts';

/** A chart is a few hundred pixels wide: more points cost time and show no more. */
const POINTS = 240;
/**
 * The line breaks if no sample arrives for this many times the usual interval: the load in between is
 * unknown.
 */
const GAP = 2.5;

export interface LoadPoint {
  at: number;
  cpu: number | null;
  /** Bytes. */
  memory: number | null;
}

/** Hosts measure a VM in percent of one core. The threads of its emulator count too, so that may exceed its vCPUs. */
export const shareOfVcpus = (percentOfOneCore: number, vcpus: number): number =>
  Math.min(100, percentOfOneCore / Math.max(1, vcpus));

/** The last sample, unless none has come for so long that it no longer describes the present. */
export function currentSample(
  samples: readonly LoadSample[],
  span: LoadSpan,
  now: number,
): LoadSample | undefined {
  const last = samples.at(-1);
  return last !== undefined && now - last.at <= GAP * loadSpanMs[span].every ? last : undefined;
}

/**
 * The samples that the hosts have stored and those that arrived since, except new ones that are too old to be
 * shown.
 */
export function joinSamples(
  kept: readonly LoadSample[],
  since: readonly LoadSample[],
  now: number,
): LoadSample[] {
  const last = kept.at(-1)?.at ?? 0;
  const from = now - loadSpanMs.hour.covers;
  return [...kept, ...since.filter(({ at }) => at > last && at >= from)];
}

/**
 * At most `POINTS` points. Each is the average of an equal part of the span that ends now. The line breaks
 * where samples are missing.
 */
export function chartPoints(samples: readonly LoadSample[], span: LoadSpan, now: number): LoadPoint[] {
  const { covers, every } = loadSpanMs[span];
  const from = now - covers;
  const points: LoadPoint[] = [];
  let bucket: LoadSample[] = [];
  let bucketIndex = -1;
  let last: number | undefined;
  const flush = () => {
    if (bucket.length === 0) return;
    const average = (figure: (sample: LoadSample) => number) =>
      bucket.reduce((sum, sample) => sum + figure(sample), 0) / bucket.length;
    points.push({
      at: Math.round(average(({ at }) => at)),
      cpu: average(({ cpuPercent }) => cpuPercent),
      memory: average(({ memoryUsed }) => memoryUsed),
    });
    bucket = [];
  };
  for (const sample of samples) {
    if (sample.at < from) continue;
    const index = Math.floor((sample.at - from) / (covers / POINTS));
    const isBroken = last !== undefined && sample.at - last > GAP * every;
    if (index !== bucketIndex || isBroken) flush();
    if (isBroken && last !== undefined)
      points.push({ at: Math.round((last + sample.at) / 2), cpu: null, memory: null });
    bucketIndex = index;
    bucket.push(sample);
    last = sample.at;
  }
  flush();
  return points;
}

/** The label of a mark stands on the side of its line that has more room. Recharts names the end that touches the line. */
export const labelSide = (at: number, from: number, to: number): 'insideTopLeft' | 'insideTopRight' =>
  at - from > to - at ? 'insideTopRight' : 'insideTopLeft';
