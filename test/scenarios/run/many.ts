import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Disaster, disasters, survive } from './random.ts';

export function numberIn(name: string, least: number): number | undefined {
  const text = process.env[name];
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text) && Number(text) >= least) return Number(text);
  throw new Error(`${name} is "${text}". Set it to a whole number of at least ${least}.`);
}

/** Each part is a test file of its own, so that all workers share the disasters. */
const parts = 4;
/** Disasters in one test. It ends within seconds, so a long run shows its progress. */
const perTest = 25;
const shrinkMs = 45_000;

/** A number instead of a time limit, so runs are the same on every machine. */
const count = numberIn('MINIME_DISASTERS', parts) ?? 200;
const seed = numberIn('MINIME_SEED', 0) ?? fc.readConfigureGlobal().seed ?? 0;
/** The only disaster to try. A seed gives the same numbered disasters, whatever their count. */
const only = numberIn('MINIME_CASE', 0);

/** Every scenario that once failed, shrunk as far as possible. */
export const keptIn = join(import.meta.dirname, '..', 'kept');

/** A build server saves nothing: its copy of the project should stay as it is. */
function keep({ cluster, commands }: Disaster, name: string): void {
  if (process.env.CI !== undefined) return;
  mkdirSync(keptIn, { recursive: true });
  const text = JSON.stringify({ cluster, commands: commands.split('\n') }, null, 2);
  writeFileSync(join(keptIn, name), `${text}\n`);
}

/** One disaster in four gets its whole time, to see that a cluster that is well stays well. */
const isWatched = ({ cluster }: Disaster): boolean => (cluster as { seed: number }).seed % 4 === 0;

const property = fc.property(disasters, async (disaster) => {
  const { wrong } = await survive(disaster, { untilWell: !isWatched(disaster) });
  if (wrong.length > 0) throw new Error(wrong.join('\n'));
});

/** Resolves with the details of the run, also if it has failed. */
async function check(given: fc.Parameters<[Disaster]>): Promise<fc.RunDetails<[Disaster]>> {
  const { promise, resolve } = Promise.withResolvers<fc.RunDetails<[Disaster]>>();
  const plugins = [...(given.plugins ?? []), () => ({ onAllRunsComplete: resolve })];
  await fc.assert(property, { ...given, seed, plugins, noDefaultPlugins: true });
  return await promise;
}

/** Describes the first of these disasters that breaks a rule, and keeps it. Undefined if none does. */
async function firstFailure(from: number, to: number): Promise<string | undefined> {
  const found = await check({ path: `${from}`, numRuns: to - from, endOnFailure: true });
  if (!found.failed)
    return found.numRuns === to - from ? undefined : `${found.numRuns} disasters were tried.`;
  const { counterexample, counterexamplePath: path } = found;
  if (counterexample === null || path === null)
    return `No disaster could be drawn: ${String(found.errorInstance)}`;
  const shrunk = await check({ path, numRuns: 1, plugins: [fc.interruptAfterTimeLimit(shrinkMs)] });
  const [smallest] = shrunk.counterexample ?? counterexample;
  keep(smallest, `${seed}-${path}.json`);
  return [
    `Disaster ${path} of seed ${seed} failed. ${String(found.errorInstance)}`,
    `To repeat it: MINIME_SEED=${seed} MINIME_CASE=${path} npx vitest run --project unit test/scenarios/random.test.ts`,
    `The smallest form that was found to fail: ${fc.stringify(smallest)}`,
  ].join('\n');
}

/** The first number of each test of this part, and the one after its last. */
export function rangesOf(
  part: number,
  { parts, count, perTest }: { parts: number; count: number; perTest: number },
): [number, number][] {
  if (only !== undefined) return [[only, only + 1]];
  const end = Math.floor((part * count) / parts);
  const ranges: [number, number][] = [];
  for (let from = Math.floor(((part - 1) * count) / parts); from < end; from += perTest)
    ranges.push([from, Math.min(from + perTest, end)]);
  return ranges;
}

/** Tries one part of the random disasters. */
export function surviveMany(part: number): void {
  it.each(rangesOf(part, { parts, count, perTest }))(
    `every VM that should run does so exactly once in the end: seed ${seed}, from %i until %i`,
    { timeout: 90_000 + shrinkMs },
    async (from, to) => {
      const failure = await firstFailure(from, to);
      expect(failure === undefined, `${failure}\n`).toBe(true);
    },
  );
}
