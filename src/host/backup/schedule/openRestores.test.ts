import { expect, it } from 'vitest';
import { OpenRestores } from './openRestores.ts';

it('the disks of a VM are not copied again because it was read before their copy ended', async () => {
  let now = 5;
  const restores = new OpenRestores({ elapsed: () => now });
  const vm = { uuid: 'web', name: 'web', isActive: true, runsFrom: '/srv/backup' };
  const dueAt = (at: number) => restores.due({ vms: [vm], at }, [], () => ({ uuids: [], at: 0 }));
  expect(dueAt(now)).toEqual([{ vm, folder: vm.runsFrom }]);
  now = 7;
  await restores.noting(vm, () => Promise.resolve());
  expect(dueAt(6)).toEqual([]);
  // It was rolled back again.
  expect(dueAt(8)).toHaveLength(1);
});
