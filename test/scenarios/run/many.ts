import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Disaster, disasters, survive } from './random.ts';

/**
 * A fixed number instead of a time limit, so runs are the same on every machine.
 * `SCENARIO_RUNS` sets the number, `TEST_SEED` selects other cases (a failure prints it).
 */
const runs = Number(process.env.SCENARIO_RUNS ?? 2000);
/** Each part is a test file of its own, so that all workers share the disasters. */
const parts = 4;
/** Between the seeds of two parts, so that runs with `TEST_SEED=1` and `TEST_SEED=2` have no case in common. */
const seedStep = 100_000;

/** Every scenario that once failed, shrunk as far as possible. Each run tries these first. */
export const keptIn = join(import.meta.dirname, '..', 'kept');

/**
 * Saves a scenario that has just failed. Each smaller one replaces it, so something is kept even if the run is
 * cut off while it shrinks. A build server saves nothing: its copy of the project should stay as it is.
 */
function keep({ cluster, commands }: Disaster, name: string): void {
  if (process.env.CI !== undefined) return;
  mkdirSync(keptIn, { recursive: true });
  const text = JSON.stringify({ cluster, commands: commands.split('\n') }, null, 2);
  writeFileSync(join(keptIn, name), `${text}\n`);
}

/** One disaster in four gets its whole time, to see that a cluster that is well stays well. */
const isWatched = ({ cluster }: Disaster): boolean => (cluster as { seed: number }).seed % 4 === 0;

/** Tries one part of the random disasters. */
export function surviveMany(part: number): void {
  const name = `${new Date().toISOString().replace(/\D/g, '').slice(0, 14)}-${part}.json`;
  const numRuns = Math.ceil(runs / parts);
  it('every VM that should run does so exactly once in the end', {
    timeout: 120_000 + numRuns * 1000,
  }, async () => {
    const property = fc.asyncProperty(disasters, async (disaster) => {
      try {
        const { wrong } = await survive(disaster, { untilWell: !isWatched(disaster) });
        expect(wrong).toEqual([]);
      } catch (error) {
        keep(disaster, name);
        throw error;
      }
    });
    await fc.assert(property, { numRuns, seed: (fc.readConfigureGlobal().seed ?? 0) + part * seedStep });
  });
}
