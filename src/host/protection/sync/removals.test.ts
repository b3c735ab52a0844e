import { expect, it } from 'vitest';
import { minuteMs } from '../../../util/units.ts';
import { decideSync, type SyncView } from './decide.ts';

/** The quorum disk has four definitions, and the hypervisor has reported only the given VMs since time 0. */
const viewOf = (present: string[], now = 0): SyncView => ({
  present: present.map((uuid) => ({ uuid, hash: 'same', persistent: true })),
  stored: ['a', 'b', 'c', 'd'].map((uuid) => ({ uuid, state: 'good', hash: 'same' })),
  hidden: new Set(),
  elsewhere: new Set(),
  missingSince: { b: 0, c: 0, d: 0 },
  now,
});

it('a sync removes up to half of the definitions at once', () => {
  expect(decideSync(viewOf(['a', 'b'])).remove).toEqual(['c', 'd']);
});

it('a sync removes more than half of the definitions only after ten minutes', () => {
  expect(decideSync(viewOf(['a'], 10 * minuteMs - 1)).remove).toEqual([]);
  expect(decideSync(viewOf(['a'], 10 * minuteMs)).remove).toEqual(['b', 'c', 'd']);
});

it('a sync neither replaces nor removes the definition of a VM that cannot be read', () => {
  const view = viewOf(['a', 'b', 'c']);
  const present = [...view.present, { uuid: 'd', hash: undefined, persistent: true }];
  expect(decideSync({ ...view, present })).toMatchObject({ write: [], remove: [] });
});
