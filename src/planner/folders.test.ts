import { expect, it } from 'vitest';
import { foldersFor } from './folders.ts';

const mount = (path, free, beside) => ({ path, free, beside, kind: 'mount' });
const repository = (path) => ({ path, free: 500, kind: 'repository' });
const unfit = [
  mount('/', 900, 'system'),
  mount('/vms', 900, 'vms'),
  mount('/dead', null),
  mount('/small', 50),
];

it.each([
  ['backups', [], undefined],
  ['backups', [mount('/a', 200), mount('/b', 300)], '/b/minime-backups'],
  ['backups', [mount('/a', 200), repository('/a/minime-backups')], undefined],
  ['restore', [repository('/a')], '/a'],
  ['restore', [repository('/a'), repository('/b')], undefined],
  ['disks', [{ path: '/pool', free: 200, kind: 'disks' }], '/pool'],
  ['disks', [{ path: '/pool', free: 20, kind: 'disks' }], undefined],
  ['disks', [{ path: '/iso', free: 900, kind: 'pool' }], undefined],
])('for %s, among %j, proposes %s', (use, more, best) =>
  expect(foldersFor(use, [...unfit, ...more], 100).best).toBe(best),
);

it('offers no system disk for backups, since the host would refuse it', () => {
  const { offered } = foldersFor('backups', [mount('/', 900, 'vms'), mount('/nas', 900)], 1);
  expect(offered.map(({ path }) => path)).toEqual(['/nas/minime-backups']);
});
