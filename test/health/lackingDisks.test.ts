import { expect, it } from 'vitest';
import { lackingDisks } from '../../src/health/coverage/lackingDisks.ts';

const inSlots = (...units) =>
  units.map((unit, index) => ({ target: `sd${'abc'[index]}`, slot: `scsi0:${unit}` }));
const both = { targets: ['sda', 'sdb'], slots: { sda: 'scsi0:0', sdb: 'scsi0:2' } };
const without = (kind) => ({ targets: ['sda'], leftOut: [{ target: 'sdb', kind }] });
const second = [{ disk: 'sdb', slot: 'scsi0:2' }];
const onKvm = [{ target: 'sda' }, { target: 'sdb' }];

it.each([
  ['nothing has changed', both, inSlots(0, 2), [], []],
  ['a disk was put between two', both, inSlots(0, 1, 2), [], ['scsi0:1']],
  ['a new disk has the name of a removed one', both, inSlots(0, 3), [], ['scsi0:3']],
  [
    'it has that of an excluded one, in a point of 0.4.0',
    without('excluded'),
    inSlots(0, 3),
    second,
    ['scsi0:3'],
  ],
  ['a disk is excluded', without('excluded'), inSlots(0, 2), second, []],
  ['it was added and then excluded', { targets: ['sda'] }, onKvm, [{ disk: 'sdb' }], []],
  ['it is excluded for another VM', { targets: ['sda'] }, onKvm, [{ disk: 'sdb', vm: 'other' }], ['sdb']],
  ['it is no longer excluded', without('excluded'), onKvm, [], ['sdb']],
  ['it is a CD', without('medium'), onKvm, [], []],
  ['the VM has moved to KVM', both, onKvm, second, []],
  ['the host does not name the disks', {}, onKvm, [], []],
])('a point and its copy, if %s', (_case, last, disks, exclude, lacking) => {
  const jobs = [{ repository: 'Main', vms: { kind: 'all', except: [] }, exclude }];
  for (const place of [{ repository: 'Main' }, { repository: 'Vault', from: 'Main' }])
    expect(lackingDisks({ uuid: 'web', name: 'web', last, ...place }, disks, { jobs })).toEqual(lacking);
});
