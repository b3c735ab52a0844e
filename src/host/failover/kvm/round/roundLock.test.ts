import { expect, it } from 'vitest';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { newRoundState } from '../model/roundState.ts';
import { RoundLock } from './roundLock.ts';

const never = new AbortController().signal;

it('lets a host plan its own VMs only when its failover of another host has planned, and then further hosts', async () => {
  const rig = await FailoverRig.start(4, 1);
  const planning: string[] = [];
  const lockOf = async (self: string, kind: 'failover' | 'rejoin', home: string): Promise<RoundLock> => {
    const times = { begunAt: 0, mountedAt: 0 };
    const beginning = { kind, atHome: kind === 'rejoin', policy: rig.policy, owners: [], ...times };
    const state = newRoundState(await rig.world(self), beginning);
    state.losses.set(home, { state: 'fenced' });
    const onTrouble = (error: unknown): void => void planning.push(String(error));
    return new RoundLock({ state, signal: never, show: () => Promise.resolve(), onTrouble });
  };
  const plan = async (self: string, kind: 'failover' | 'rejoin', home: string): Promise<void> => {
    const lock = await lockOf(self, kind, home);
    await lock.take();
    planning.push(`${self} begins the ${kind}`);
    await rig.clock.sleep(30_000);
    planning.push(`${self} ends the ${kind}`);
    await lock.giveBack();
  };
  await rig.moveDisk('n1', 'n2');
  await rig.moveDisk('n4', 'n3');
  const first = plan('n2', 'failover', 'n1');
  await rig.pass(1000);
  await rig.clock.until(
    Promise.all([
      first,
      plan('n2', 'rejoin', 'n2'),
      rig.clock.sleep(5).then(() => plan('n3', 'failover', 'n4')),
    ]),
  );
  expect(planning.map((line) => line.split(' ')[1])).toEqual([
    'begins',
    'ends',
    'begins',
    'ends',
    'begins',
    'ends',
  ]);
  expect(planning[0]).toBe('n2 begins the failover');
  expect(rig.documents).toEqual([]);
});
