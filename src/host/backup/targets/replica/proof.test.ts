import { expect, it } from 'vitest';
import { stamped } from './proof.ts';

it('an image that has taken the place of a written one gets no stamp', async () => {
  const before = { vda: { at: 1, size: 9, inode: 1 }, vdb: { at: 1, size: 9, inode: 2 } };
  const now = { vda: { at: 2, size: 9, inode: 1 }, vdb: { at: 2, size: 9, inode: 3 } };
  const store = {
    fileOf: (_held, { target }) => target,
    stampOf: async (file) => now[file],
    stamp: async (_file, found) => found,
  };
  const held = { disks: [{ target: 'vda' }, { target: 'vdb' }], stamps: before };
  const { stamps } = await stamped(store, held, new Map(Object.entries(before)));
  expect(stamps).toEqual({ vda: now.vda });
});
