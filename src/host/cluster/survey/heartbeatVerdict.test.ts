import { expect, it } from 'vitest';
import type { Heard } from '../../../contract/cluster/heartbeats.ts';
import type { HostLoss } from '../../../contract/host-api/survey.ts';
import { confirmedByHand } from '../../adapters/linux/pacemaker/loss.ts';
import { runsNothing } from './fates.ts';

const stored = (state: Heard['state'], last: Partial<Heard['last']> = {}, place = '/a'): Heard => ({
  ...{ host: 'n2', via: 'storage', place, state },
  ...(state === 'beating' || state === 'stopped'
    ? { last: { at: 1, vms: 1, canBeFenced: true, ...last } }
    : {}),
});
const cable = (state: Heard['state']): Heard => ({ ...stored(state), via: 'serial' });
const unarmed = { canBeFenced: false };
const fenced: HostLoss = { state: 'fenced', fencedAt: 5, how: 'fence_sbd' };

it.each<[string, Heard[], boolean, boolean]>([
  ['has stopped', [stored('stopped')], true, true],
  ['goes on', [stored('beating')], false, false],
  ['goes on in one of two folders', [stored('stopped'), stored('beating', {}, '/b')], false, false],
  ['goes on only on a cable', [stored('stopped'), cable('beating')], false, false],
  ['goes on, and names no VM', [stored('beating', { vms: 0 })], true, true],
  ['has stopped after SBD', [stored('stopped', unarmed)], false, true],
  ['has stopped after SBD and its VMs', [stored('stopped', { ...unarmed, vms: 0 })], true, true],
  [
    'told of SBD in the folder that it reached last',
    [stored('stopped'), stored('stopped', { ...unarmed, at: 2 }, '/b')],
    false,
    true,
  ],
  ['cannot be read', [stored('unreadable'), cable('stopped')], false, true],
  ['can be read by another member', [stored('unreadable'), stored('stopped')], true, true],
  ['never was, as in an earlier release', [stored('missing')], true, true],
])('a fenced host whose heartbeat %s', (_, heard, isDead, isDeadOnWord) => {
  expect(runsNothing({ loss: fenced, heard })).toBe(isDead);
  expect(runsNothing({ loss: { ...fenced, how: confirmedByHand }, heard })).toBe(isDeadOnWord);
});

it('a heartbeat that has stopped does not replace a fencing', () => {
  for (const state of ['unfenced', 'left'] as const)
    expect(runsNothing({ loss: { state }, heard: [stored('stopped')] })).toBe(false);
});
