import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { numberIn, rangesOf } from '../scenarios/run/many.ts';
import { disasterOf } from './disaster.ts';
import { type Excuse, overused } from './excuses.ts';
import { survive } from './survive.ts';

/** Each part is a test file of its own, so that both workers share the disasters. */
const parts = 2;
/** Disasters in one test, so that a long run shows its progress. */
const perTest = 50;

const count = numberIn('MINIME_DISASTERS', parts) ?? 24;
const seed = numberIn('MINIME_SEED', 0) ?? fc.readConfigureGlobal().seed ?? 0;

/** Tries one part of the random disasters of ESXi hosts. */
export function surviveMany(part: number): void {
  const used: Excuse[] = [];
  let tried = 0;
  it.each(rangesOf(part, { parts, count, perTest }))(
    `the VMs of ESXi hosts survive: seed ${seed}, from %i until %i`,
    { timeout: 180_000 },
    async (from, to) => {
      for (let number = from; number < to; number++) {
        const disaster = disasterOf(seed, number);
        const { wrong, log, excuses } = await survive(disaster);
        used.push(...excuses);
        tried++;
        const again = `MINIME_SEED=${seed} MINIME_CASE=${number} npx vitest run --project unit test/scenarios/vmwareRandom.test.ts`;
        const story = [...wrong, `To repeat it: ${again}`, JSON.stringify(disaster), ...log.slice(0, 200)];
        expect(wrong.length === 0, `${story.join('\n')}\n`).toBe(true);
      }
    },
  );
  it(`the judge excuses no more of them than it used to: seed ${seed}`, () =>
    expect(overused(used, tried)).toEqual([]));
}
