import { expect, it } from 'vitest';
import { disksFromPoints } from './pointPlace.ts';

it('a disk still reads from its restore point after a snapshot has put another image on top', () => {
  const from = {
    repository: '/srv/backup',
    vm: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e',
    point: '2026-12-17T02-00-00Z',
  };
  const image = `${from.repository}/${from.vm}/${from.point}/vda.raw`;
  const disks = [
    { target: 'vda', below: [image] },
    { target: 'vdb', below: ['/images/web-vdb.qcow2', image] },
    { target: 'vdc', below: ['/images/base.qcow2'] },
    { target: 'vdd' },
  ];
  expect(disksFromPoints(disks)).toEqual([
    { target: 'vda', from },
    { target: 'vdb', from },
  ]);
});
