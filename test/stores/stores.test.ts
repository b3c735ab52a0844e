import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { numberIn } from '../scenarios/run/many.ts';
import { play } from './case/play.ts';

/*
 * The record of copies and the copied quorum disks must lose no change that has counted, and show none that
 * nobody wrote. Once the faults have ended, all work must succeed.
 *
 * The design gives these guarantees up, so no case draws them:
 * - An admin confirms that a host is off although it runs, or has written alone.
 * - Two hosts are split and both go on. Here only a host that is off leaves its partner.
 * - One of two hosts with shared storage gets no answer for a minute after they met, and its partner fails.
 * - A system disk loses what it has stored.
 * A read without an entry is not judged on a host that is not current and hears no majority.
 *
 * The stores do not guard against these, so no case draws them either:
 * - Hosts are added while one has not caught up, or several new ones work before they have caught up.
 * - A cluster grows from four hosts to five soon after another join or removal.
 * - A cluster shrinks to two hosts or to one while a change is in progress, or to two with mounted disks.
 * - A cluster shrinks to one host that has quorum, but gets no answer from a member.
 */

const count = numberIn('MINIME_STORE_CASES', 1) ?? 60;
const seed = numberIn('MINIME_SEED', 0) ?? fc.readConfigureGlobal().seed ?? 0;
const only = numberIn('MINIME_CASE', 0);
/** At least this share of each kind of work must succeed during the faults. It is half the usual one. */
const leastShares = { order: 0.15, read: 0.6, mount: 0.3, commit: 0.25 };
/** Fewer cases may miss those shares by chance. */
const fairSample = 60;

it('the stores keep every change that has counted', { timeout: 60_000 + 2000 * count }, async () => {
  const numbers = only === undefined ? Array.from({ length: count }, (_, number) => number) : [only];
  const tallies = [];
  for (const number of numbers) {
    const { wrong, log, tally } = await play(seed, number);
    const again = `MINIME_SEED=${seed} MINIME_CASE=${number} npx vitest run --project unit test/stores`;
    if (wrong.length > 0) throw new Error([...wrong, `To repeat it: ${again}`, ...log].join('\n'));
    tallies.push(tally);
  }
  if (numbers.length < fairSample) return;
  for (const [kind, least] of Object.entries(leastShares)) {
    const done = tallies.reduce((sum, tally) => sum + (tally[kind]?.done ?? 0), 0);
    const tried = tallies.reduce((sum, tally) => sum + (tally[kind]?.tried ?? 0), 0);
    expect(done / tried, `the share of success of "${kind}", with MINIME_SEED=${seed}`).toBeGreaterThan(
      least,
    );
  }
});

it('a case of the stores runs the same way each time', async () => {
  expect((await play(seed, 0)).log).toEqual((await play(seed, 0)).log);
});

it('one of two hosts does not trust what it has fetched before it joined', async () => {
  // In this case, the partner writes between that fetch and the join, and then fails.
  expect((await play(664_141_217, 228)).wrong).toEqual([]);
});
