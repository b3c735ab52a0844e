import { quantile } from '../quantile.ts';

export const rounds = Number(process.env.BENCH_ROUNDS ?? 3);

export const rounded = (value: number): number => Math.round(100 * value) / 100;

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((one, other) => one - other);
  return rounded(quantile(sorted, 0.5));
}

/** With each turn, another one is first. */
export function rotated<T>(all: readonly T[], turn: number): T[] {
  const first = turn % all.length;
  return [...all.slice(first), ...all.slice(0, first)];
}

/** Measures one round after the other. */
export async function inRounds<T>(measure: (round: number) => Promise<T>, count = rounds): Promise<T[]> {
  const figures: T[] = [];
  for (let round = 0; round < count; round++) figures.push(await measure(round));
  return figures;
}
