import fc from 'fast-check';
import { expect, it } from 'vitest';
import { numberIn } from './run/many.ts';
import { disasterOf } from './vmware/disaster.ts';
import { survive } from './vmware/survive.ts';

const count = numberIn('MINIME_DISASTERS', 1) ?? 40;
const seed = numberIn('MINIME_SEED', 0) ?? fc.readConfigureGlobal().seed ?? 0;
const only = numberIn('MINIME_CASE', 0);
/** Disasters in one test, so that a long run shows its progress. */
const perTest = 100;

const ranges =
  only === undefined
    ? Array.from({ length: Math.ceil(count / perTest) }, (_, at) => [
        at * perTest,
        Math.min(count, (at + 1) * perTest),
      ])
    : [[only, only + 1]];

it.each(ranges)(
  `the VMs of ESXi hosts survive: seed ${seed}, from %i until %i`,
  { timeout: 180_000 },
  async (from, to) => {
    for (let number = from; number < to; number++) {
      const disaster = disasterOf(seed, number);
      const { wrong, log } = await survive(disaster);
      const again = `MINIME_SEED=${seed} MINIME_CASE=${number} npx vitest run --project unit test/scenarios/vmwareRandom`;
      expect(
        wrong,
        [`To repeat it: ${again}`, JSON.stringify(disaster), ...log.slice(0, 200)].join('\n'),
      ).toEqual([]);
    }
  },
);
