import { expect, it } from 'vitest';
import { entryOf, isHeldBy, machineMark, marksOf, vmMark } from './marks.ts';

const web = vmMark('web/web.vmx');
const db = vmMark('db/db.vmx');
const look = (marks: string[], sighting = {}) =>
  entryOf(marks, 'a', { vmx: 'web/web.vmx', runsHere: false, lockedBy: [], ...sighting }, 'minime-1-');

it('lists a locked VM that nobody has, but leaves it to the host that runs it', () => {
  expect(look([], { lockedBy: ['other'] })).toMatchObject({ isListed: true, mayAdopt: false });
});

it('does not take a VM that is being restored', () => {
  expect(look([], { vmx: 'minime-1-restore/web.vmx' })).toMatchObject({ isListed: false, mayAdopt: false });
});

it('leaves the entry of the failed host to the failover', () => {
  const marks = [web, `${web}@a`, `${web}@b`];
  expect(look(marks, { runsHere: true })).toMatchObject({ isListed: true, add: [], remove: [] });
});

it('cannot tell the locks of cloned machines apart', () => {
  const marks = ['a', 'b'].map((host) => `${machineMark('same')}@${host}`);
  expect([isHeldBy(marks, 'same', ['a']), isHeldBy(marks, 'same', ['a', 'b'])]).toEqual([false, true]);
});

it('frees the VMs that only a removed host had', () => {
  const marks = [web, `${web}@a`, db, `${db}@a`, `${db}@ba`];
  expect(marksOf(marks, 'a')).toEqual([web, `${web}@a`, `${db}@a`]);
});
