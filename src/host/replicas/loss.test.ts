import { expect, it } from 'vitest';
import type { Beat } from '../../contract/cluster/heartbeats.ts';
import type { HostFate } from '../../contract/host-api/survey.ts';
import { withHeldReplica } from '../testing/heldReplica.ts';
import { judgeReplica } from './loss.ts';

/** Returns the time so many seconds after the last pass, which is when the clock of a fake host begins. */
const after = (seconds: number): number => 1_700_000_000_000 + seconds * 1000;
const fenced = { state: 'fenced', fencedAt: after(20) } as const;
const lastBeat = (last: Beat): HostFate['heard'] => [
  { host: 'n3', via: 'storage', place: '/shared', state: 'stopped', last },
];
const shutDownAt = (stoppedAt: number): HostFate => ({
  loss: { state: 'left' },
  record: { bootId: 'b', at: stoppedAt, shutdown: { begunAt: stoppedAt, stoppedAt } },
});

it.each<[string, HostFate | undefined, number]>([
  ['ends with the fencing', { loss: fenced }, 22],
  ['counts until now while the host lives', undefined, 600],
  [
    'counts until now if SBD did not run',
    { loss: fenced, heard: lastBeat({ at: 0, vms: 1, canBeFenced: false }) },
    600,
  ],
  ['ends with a clean shutdown', shutDownAt(after(5)), 7],
])('the loss %s', async (_case, fate, lossS) => {
  const { n1, held } = await withHeldReplica();
  n1.now = after(600);
  expect(await judgeReplica(n1.host, held, fate)).toMatchObject({ lossS });
});

it('a replica may start up to its limit of loss, and not beyond it', async () => {
  const { n1, held } = await withHeldReplica();
  n1.now = after(90);
  expect(await judgeReplica(n1.host, held)).toMatchObject({ lossS: 90, obstacle: undefined });
  n1.now++;
  expect((await judgeReplica(n1.host, held)).obstacle).toMatch('more than the limit');
});

it.each([
  ['not complete', { isReady: false }],
  ['from before a restore', { generation: 'earlier' }],
])('a replica that is %s has no loss that an admin could accept', async (why, fields) => {
  const { n1, held } = await withHeldReplica();
  const { lossS, obstacle } = await judgeReplica(n1.host, { ...held, ...fields });
  expect(lossS).toBeUndefined();
  expect(obstacle).toMatch(why);
});

it.each([
  ['lacks nothing may start', {}, 5, undefined],
  ['lacks its snapshots waits', { isAll: false }, 5, expect.stringContaining('only shut down')],
])('after a clean shutdown, a replica that %s', async (_case, fields, stoppedS, obstacle: unknown) => {
  const { n1, held } = await withHeldReplica();
  const base = {
    checkpoint: null,
    tracked: {},
    run: '',
    comparedAt: 0,
    isBehind: false,
    isAll: true,
    ...fields,
  };
  n1.now = after(600);
  expect((await judgeReplica(n1.host, { ...held, base }, shutDownAt(after(stoppedS)))).obstacle).toEqual(
    obstacle,
  );
});
