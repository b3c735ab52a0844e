import { expect, it } from 'vitest';
import type { HostLoss } from '../../../contract/host-api/survey.ts';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import type { RoundState } from './model/roundState.ts';
import { isFresh } from './plan/freshness.ts';
import { vmsOfOthers } from './read/othersHave.ts';

it('a survey allows starts for ten seconds', () => {
  const isFreshAfter = (ms: number): boolean =>
    isFresh({ surveyed: { at: 500 }, world: { clock: { elapsed: () => 500 + ms } } } as RoundState);
  expect([10_000, 10_001].map(isFreshAfter)).toEqual([true, false]);
});

it('a host with an old quorum disk waits until an absent host is fenced', async () => {
  const rig = await FailoverRig.start(3);
  await rig.kill('n3');
  const world = await rig.world('n1');
  let loss: HostLoss = { state: 'left' };
  const engine = { ...world.engine, state: () => world.engine.state(), lossOf: async () => loss };
  let hasEnded = false;
  const options = { signal: new AbortController().signal, onWait: async () => undefined };
  const found = vmsOfOthers({ ...world, engine }, [], options).finally(() => {
    hasEnded = true;
  });
  await rig.pass(30_000);
  expect(hasEnded).toBe(false);
  loss = { state: 'fenced' };
  expect(await rig.clock.until(found)).toEqual(new Set());
});
