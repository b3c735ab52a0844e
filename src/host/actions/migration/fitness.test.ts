import { expect, it } from 'vitest';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { liveFitness } from './fitness.ts';

it('keeps a VM with devices of its host where it is, although it could start elsewhere', () => {
  const hostDevices = [{ name: 'PCI device 0000:03:00.0', replaceable: true }];
  const vm: VmRecord = {
    ...{ uuid: 'a', name: 'a', state: 'running', persistent: true, autostart: false },
    ...{ spec: { ...plainSpec, hostDevices }, definitionHash: '' },
  };
  const view = { host: 'n1', mounts: [], sharedFolders: [], peers: new Map(), own: undefined };
  expect(liveFitness(vm, view)).toEqual({
    unmovable: 'It has a device of its host: PCI device 0000:03:00.0',
    excluded: [],
  });
});
