import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import type { KnownPoints } from '../../../contract/backups/knownPoints.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { dayMs, hourMs, minuteMs } from '../../../util/units.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import {
  merged,
  noPoints,
  pointsWith,
  tidied,
  withFate,
  withFound,
} from '../../store/known-points/record.ts';
import { type FakeCluster, fakeCluster, web } from '../../testing/fakeCluster.ts';
import type { FakeHost } from '../../testing/fakeHost.ts';
import { recordPoints, withRecordedDeletions } from '../targets/recordedPoints.ts';
import { LostPoints } from './lostPoints.ts';

const place = { name: 'Main', folder: '/srv/backup' };
const nameAt = (time: number): string => `${new Date(time).toISOString().slice(0, 19).replaceAll(':', '-')}Z`;

let cluster: FakeCluster;
let [n1, n2, n3]: FakeHost[] = [];
let watchers: Map<FakeHost, LostPoints>;
let elapsed: number;
/** The repository. Without an ID, its folder is empty. */
let id: string | undefined;
let points: string[];

beforeEach(async () => {
  cluster = await fakeCluster();
  ({ n1, n2, n3 } = cluster);
  [elapsed, id, points] = [0, 'a', []];
  watchers = new Map([n1, n2, n3].map((fake) => [fake, new LostPoints(fake.host)]));
  for (const fake of watchers.keys()) {
    fake.host.clock.elapsed = () => elapsed;
    fake.mounts = [{ folder: '/srv', source: 'nas:/backup' }] as never;
  }
});

function pass(ms: number): void {
  elapsed += ms;
  for (const fake of watchers.keys()) fake.now += ms;
}

async function look(fakes = [n1, n2, n3], earlier: KnownPoints[] = []): Promise<void> {
  const vms = points.length === 0 ? [] : [{ ...web, pointNames: [...points], last: {} }];
  for (const watcher of fakes.map((fake) => watchers.get(fake)))
    if (id === undefined) await watcher.foundNone(place, elapsed);
    else await watcher.found(place, { id, vms } as never, elapsed, earlier);
}

/** Resolves with all losses in the history. */
async function afterLooks(fakes = [n1, n2, n3], apartMs = 10 * minuteMs): Promise<string[]> {
  for (const _ of [1, 2, 3]) {
    await look(fakes);
    pass(apartMs);
  }
  return (await readJournal(fakes[0].host)).events.map(({ text }) => text);
}

async function backUp({ host, now }: FakeHost): Promise<void> {
  points.push(nameAt(now));
  await recordPoints(
    host,
    points.map((name) => ({ repository: { id }, manifest: { name, vm: web } })) as never,
  );
  pass(hourMs);
}

/** `meanwhile`: while the point is merged into the next. */
async function remove({ host }: FakeHost, index: number, meanwhile?: () => Promise<void>): Promise<void> {
  await withRecordedDeletions({ id } as never, host).willDelete?.({ uuid: web.uuid, name: points[index] });
  await meanwhile?.();
  points.splice(index, 1);
}

function switchOff(name: string): void {
  cluster.silent.add(name);
  for (const { engine } of watchers.keys())
    for (const member of engine.members) if (member.name === name) member.online = false;
}

const titles = (fake: FakeHost) =>
  watchers
    .get(fake)
    ?.problems([place])
    .map(({ title }) => title);
const [one, all] = [
  '1 restore point of web is gone from Main',
  'All restore points of web are gone from Main.',
];

describe('the cluster', () => {
  beforeEach(async () => {
    await look();
    for (const _ of [1, 2, 3]) await backUp(n1);
  });

  it.each([0, 1, 2])(
    'reports once that point %i is gone, although only a dead host has seen it',
    async (index) => {
      switchOff('n1');
      const [lost] = points.splice(index, 1);
      expect(await afterLooks([n2, n3])).toEqual([`${one}.`]);
      expect([titles(n2), titles(n3)]).toEqual([[one], [one]]);
      points.push(lost);
      await look([n3]);
      expect(titles(n3)).toEqual([]);
    },
  );

  it('reports a loss on a host that was installed anew', async () => {
    await rm(n1.host.paths.state, { recursive: true });
    watchers.set(n1, new LostPoints(n1.host));
    points = [];
    expect(await afterLooks([n1])).toEqual([all]);
  });

  it.each([
    ['emptied', undefined],
    ['made anew', 'b'],
  ])('reports once that the folder was %s', async (_case, next) => {
    [id, points] = [next, []];
    expect(await afterLooks()).toEqual([all]);
    id = 'b';
    await backUp(n2);
    expect(await afterLooks()).toEqual([all]);
  });

  it('reports nothing if the folder is not mounted, or has only lost its marker', async () => {
    n1.mounts = [{ folder: '/', source: '/dev/sda1' }] as never;
    for (id of [undefined, '00000000', 'b']) expect(await afterLooks([n1])).toEqual([]);
  });

  it('reports disks that take turns only at the first change', async () => {
    const first = points;
    for (const disk of ['b', 'a', 'b', 'a']) {
      [id, points] = [disk, disk === 'a' ? first : []];
      expect(await afterLooks()).toEqual([all]);
    }
    expect(titles(n1)).toEqual([]);
  });

  it('reports no deletion, even if it took hours and its host has died since', async () => {
    await remove(n2, 1, async () => void (await afterLooks(undefined, 5 * hourMs)));
    for (const _ of [1, 2]) await remove(n2, 0);
    switchOff('n2');
    expect(await afterLooks([n1, n3], 2 * dayMs)).toEqual([]);
  });

  it.each([hourMs, 30 * dayMs])('reports no deletion that a host has missed %i ms ago', async (ms) => {
    cluster.silent.add('n3');
    await remove(n1, 0);
    pass(ms);
    await look([n1, n2]);
    cluster.silent.clear();
    expect(await afterLooks([n3])).toEqual([]);
  });

  it('waits an hour for a member that does not answer', async () => {
    cluster.silent.add('n1');
    points.pop();
    expect(await afterLooks([n2])).toEqual([]);
    expect(await afterLooks([n2], hourMs)).toEqual([`${one}.`]);
  });

  it('reports only what no retention of an older host can have deleted', async () => {
    const { peers } = n2.host;
    const call = peers.call.bind(peers);
    const unknown = new MinimeError({ kind: 'unsupported', message: 'There is no such call.' });
    peers.call = (to, ...rest) => (to === 'n3' ? Promise.reject(unknown) : call(to, ...rest));
    points.shift();
    expect(await afterLooks([n2])).toEqual([]);
    points.pop();
    expect(await afterLooks([n2])).toEqual([`${one}.`]);
  });

  it('keeps no deleted point in its files for long', async () => {
    const size = async () => (await stat(join(n3.host.paths.state, `known-points/a/${web.uuid}.json`))).size;
    const sizes = new Set<number>();
    for (let night = 0; night < 10; night++) {
      pass(dayMs);
      await backUp(n1);
      await remove(n1, 1);
      if (night > 4) sizes.add(await size());
    }
    expect(sizes.size).toBe(1);
  });
});

it('carries over what an earlier release remembered', async () => {
  await look([n1], [{ ...web, points: { [nameAt(n1.now - dayMs)]: {} } }]);
  await backUp(n1);
  expect(await afterLooks([n1])).toEqual([all]);
});

it('keeps the record of a VM small on the 400th night, also after a clock was far ahead', () => {
  const start = Date.UTC(2027, 0, 1);
  let record = withFate(noPoints(web.uuid), [nameAt(start + 9000 * dayMs)], 'deleted', start);
  for (let night = 0; night < 400; night++) {
    const now = start + night * dayMs;
    record = merged(record, withFound(noPoints(web.uuid), 'web', [nameAt(now)]));
    record = tidied(withFate(record, pointsWith(record, undefined).slice(0, -25), 'deleted', now), now);
  }
  expect(pointsWith(record, undefined)).toHaveLength(25);
  expect(pointsWith(record, undefined).at(-1)).toBe(nameAt(start + 399 * dayMs));
  expect(JSON.stringify(record).length).toBeLessThan(1100);
});
