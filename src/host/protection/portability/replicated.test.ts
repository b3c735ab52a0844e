import { expect, it } from 'vitest';
import { replicaTrouble } from '../../replicas/status.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { judgePortability } from './findings.ts';

it('a VM with a local disk is protected only while its replica would be within its limit after a fencing', () => {
  const disk = {
    target: 'vda',
    device: 'disk',
    optional: false,
    source: { kind: 'file', path: '/web.img' },
  } as const;
  const vm = {
    uuid: 'web',
    name: 'web',
    persistent: true,
    autostart: false,
    spec: { ...plainSpec, disks: [disk] },
  };
  const isProtectedAt = (lossS: number | undefined): boolean => {
    const trouble = replicaTrouble({ name: 'web', intervalS: 10, mostLossS: 90 }, { peer: 'n2', lossS });
    return judgePortability(vm, {
      host: 'n1',
      mounts: [{ folder: '/', fsType: 'ext4', source: '/dev/sda1', readOnly: false }],
      sharedFolders: [],
      peers: new Map(),
      own: undefined,
      replicas: new Map([['web', { peer: 'n2', trouble }]]),
    }).protected;
  };
  expect([60, 61, undefined].map(isProtectedAt)).toEqual([true, false, false]);
});
