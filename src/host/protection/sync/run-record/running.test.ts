import { expect, it } from 'vitest';
import type { VmRecord } from '../../../ports/hypervisor.ts';
import { plainSpec } from '../../../testing/fakeHypervisor.ts';
import { wantedOf } from './running.ts';

const vm: VmRecord = {
  ...{ uuid: 'a', name: 'a', state: 'running', persistent: true, autostart: false },
  ...{ spec: plainSpec, definitionHash: '' },
};
const portability = { host: 'n1', mounts: [], sharedFolders: [], peers: new Map(), own: undefined };
const usage = { at: 1, vms: { a: { cpuTimeNs: 1, memoryUsed: 2 ** 30 } } };

it('keeps a VM that cannot be read in the run record, so that a failover tries its saved definition', () => {
  const vms = [{ ...vm, unreadable: 'It is odd.' }];
  const known = { uuid: 'a', name: 'a', memory: 7, vcpus: 3 };
  expect(wantedOf({ vms, usage, portability, before: [known], unfinished: new Set() })).toEqual([known]);
  expect(wantedOf({ vms, usage, portability, before: [], unfinished: new Set() })).toEqual([
    { uuid: 'a', name: 'a', memory: 2 ** 30, vcpus: 1 },
  ]);
});

it.each([
  ['off, and nobody knows why', { state: 'shut-off' }, true],
  ['crashed', { state: 'crashed' }, true],
  ['shut down by its owner', { state: 'shut-off', off: 'by-will' }, false],
] as const)('a VM that ran and is %s', (_case, now, isWanted) => {
  const known = { uuid: 'a', name: 'a', memory: 7, vcpus: 3 };
  const view = { vms: [{ ...vm, ...now }], usage, portability };
  expect(wantedOf({ ...view, before: [known], unfinished: new Set() })).toEqual(isWanted ? [known] : []);
  // Minime destroyed the VM because its start hung.
  expect(wantedOf({ ...view, before: [known], unfinished: new Set(['a']) })).toEqual([known]);
  expect(wantedOf({ ...view, before: [], unfinished: new Set() })).toEqual([]);
});

it('counts a VM with huge pages by what else its process takes', () => {
  const spec = { ...plainSpec, memory: 8 * 2 ** 30, hugePages: true as const };
  const small = { at: 1, vms: { a: { cpuTimeNs: 1, memoryUsed: 2 ** 27 } } };
  const view = {
    vms: [{ ...vm, spec }],
    usage: small,
    portability,
    before: [],
    unfinished: new Set<string>(),
  };
  expect(wantedOf(view)).toMatchObject([{ memory: 2 ** 27 }]);
});
