import type { VmNeed } from '../../../contract/vm/vmNeeds.ts';
import { copyPreview } from '../fixtures/copies.ts';
import { operation } from '../fixtures/deployment.ts';
import { startStates } from '../fixtures/replicas.ts';
import type { Handlers } from '../scriptedBridge.ts';
import { guestScreen } from './guestScreen.ts';

const names = ['kvm1', 'kvm2', 'kvm3'];

const onAll = Object.fromEntries(names.map((name) => [name, true]));
const vmNeeds: VmNeed[] = [
  { kind: 'network', what: 'bridge vmbr0', onHosts: onAll },
  { kind: 'network', what: 'bridge vmbr7', onHosts: { ...onAll, kvm1: false } },
  { kind: 'processor', what: 'machine type x86_64 pc-q35-7.2', onHosts: onAll },
  { kind: 'processor', what: 'hardware virtualisation (KVM)', onHosts: onAll },
  { kind: 'firmware', what: 'UEFI' },
  { kind: 'firmware', what: 'emulated TPM' },
  { kind: 'storage', what: '/srv/vms' },
];

/** The scripted core's answers about single VMs. */
export const vmHandlers: Handlers = {
  'vm.lastScreen': () => ({ png: guestScreen() }),
  'vm.needs': () => ({ needs: vmNeeds }),
  'vm.snapshots': () => ({
    snapshots: [
      {
        name: 'before-update',
        description: 'Release 4.2',
        at: Date.now() - 3 * 86_400_000,
        hasMemory: true,
        isCurrent: false,
      },
      { name: 'clean', description: '', at: Date.now() - 3_600_000, hasMemory: false, isCurrent: true },
    ],
    trackedIn: ['memory'],
  }),
  'copies.preview': () => copyPreview,
  'vm.states': () => startStates,
  'replica.start': () => ({
    lossS: 42,
    warning: 'kvm2 forces web-1 off, and gives it up. What is left of its disks there is kept for a week.',
  }),
  'vm.resume': () => ({}),
  'vm.decide': () => ({}),
  'vm.targets': ({ vms }) => ({
    targets: [
      { host: 'kvm1', refused: [] },
      {
        host: 'kvm3',
        refused: vms.slice(0, 1).map(({ uuid }) => ({ uuid, reason: '4 GiB short (2 GiB must stay free)' })),
      },
    ],
  }),
  'vm.startTargets': ({ uuid }) => ({
    ...{ name: uuid.replace('uuid-', ''), home: 'kvm3', savedAt: Date.now() - 4 * 3_600_000 },
    targets: [
      { host: 'kvm1', concern: 'only 1.2 GiB would stay free (minimum 2 GiB)', proved: true },
      { host: 'kvm2', obstacle: '6 GiB too little memory', proved: false },
    ],
  }),
  'vm.startChoices': ({ vms }) => {
    const uuids = vms.map(({ uuid }) => uuid);
    const refused = [{ uuid: uuids.at(-1) ?? '', reason: '6 GiB too little memory' }];
    const some = uuids.slice(0, -1);
    return {
      choices: [
        {
          host: null,
          starts: uuids.map((uuid, index) => ({ uuid, host: names[index % 2] ?? '' })),
          refused: [],
        },
        { host: 'kvm1', starts: some.map((uuid) => ({ uuid, host: 'kvm1' })), refused },
        { host: 'kvm2', starts: uuids.map((uuid) => ({ uuid, host: 'kvm2' })), refused: [] },
      ],
    };
  },
  'vm.startOn': () => ({ operationId: 'start-on' }),
  'vm.migrate': ({ vms, to }, bridge) => {
    const steps = vms.map(({ node: host, uuid: id }, index) => ({
      ...{ id, host, title: id.replace('uuid-', ''), state: 'running' as const },
      ...(index === 0 ? { detail: '62 %' } : {}),
    }));
    const title = `Migrate ${vms.length} VMs to ${to}`;
    bridge.emit('operation.changed', operation({ id: 'migration', kind: 'vm-migration', title, steps }));
    return { operationId: 'migration' };
  },
  'vm.power': ({ vms }, bridge) => {
    // Simulates guests that ignore the request.
    const error = {
      kind: 'timeout' as const,
      message: 'The guest was asked to shut down and has not done so within 90 s.',
      cause: 'It ignores the request, or takes longer. It may still follow it.',
      remedy: 'Wait, or use Force off. What the guest has not written to its disks is then lost.',
    };
    const steps = vms.map(({ node: host, uuid: id }) => ({
      ...{ id, host, title: id, state: 'failed' as const },
      error: { ...error, host },
    }));
    const title = vms.length === 1 ? 'Shut down web-1' : `Shut down ${vms.length} VMs`;
    const ended = { state: 'failed' as const, endedAt: Date.now() };
    bridge.emit('operation.changed', operation({ id: 'power', kind: 'vm-power', title, steps, ...ended }));
    return { operationId: 'power' };
  },
};
