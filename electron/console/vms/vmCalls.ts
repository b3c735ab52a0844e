import { toErrorInfo } from '../../../src/contract/errors.ts';
import { listed } from '../../../src/contract/listed.ts';
import { actionWords } from '../../../src/contract/vm/vmPower.ts';
import { askMember } from '../clusters/ask.ts';
import { findCluster, requireMember } from '../clusters/clusterRef.ts';
import { readClusterState } from '../clusters/clusterState.ts';
import { vmNames } from '../clusters/vmNames.ts';
import type { CallHandlers } from '../dispatch.ts';
import type { OperationRequest, Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { findTargets, runMigration } from './migration.ts';
import { runPower } from './runPower.ts';
import { startChoices } from './startChoices.ts';
import { runStartOn } from './startOn.ts';
import { type NamedVm, VmSteps } from './vmSteps.ts';

export type VmCalls = Pick<
  CallHandlers,
  | 'vm.lastScreen'
  | 'vm.needs'
  | 'vm.power'
  | 'vm.targets'
  | 'vm.migrate'
  | 'vm.startTargets'
  | 'vm.startChoices'
  | 'vm.startOn'
> &
  SnapshotCalls &
  CopyCalls;

export interface VmCallsOptions {
  sessions: Sessions;
  operations: Operations;
  /** Name of the admin at this console, as shown to other admins. */
  editor: string;
}

/** The calls about individual VMs. */
export function createVmCalls(options: VmCallsOptions): VmCalls {
  const { sessions, operations, editor: by } = options;
  const named = (vms: readonly Omit<NamedVm, 'name'>[]): NamedVm[] => {
    const nameOf = vmNames(sessions);
    return vms.map((vm) => ({ ...vm, name: nameOf(vm.uuid, vm.node) }));
  };
  const start = (
    clusterId: string,
    vms: readonly NamedVm[],
    request: Pick<OperationRequest, 'kind' | 'action' | 'run'> & { title: (vms: string) => string },
  ): { operationId: string } => {
    const cluster = findCluster(sessions.views(), clusterId);
    for (const { node, onVmware } of vms) if (!onVmware) requireMember(cluster, node);
    const [first] = vms;
    const title = request.title(vms.length === 1 && first !== undefined ? first.name : `${vms.length} VMs`);
    // `changes` is empty, so that operations on the same VM do not exclude each other: an admin must be able
    // to force off a VM whose shutdown hangs. The hosts decide what is allowed.
    const options = { clusterName: cluster.name, changes: [], forgetWhenDone: true };
    return { operationId: operations.start({ ...request, ...options, title }) };
  };
  return {
    ...createSnapshotCalls(options),
    ...createCopyCalls(options),
    'vm.lastScreen': ({ clusterId, node, uuid }) =>
      askMember(sessions, clusterId, node, 'vm.lastScreen', { uuid }),
    'vm.needs': ({ clusterId, node, uuid }) => askMember(sessions, clusterId, node, 'vm.needs', { uuid }),
    'vm.power'({ clusterId, action, vms: given }) {
      const vms = named(given);
      return start(clusterId, vms, {
        kind: 'vm-power',
        ...(action !== 'track-changes' && { action }),
        title: (what) => `${action === 'track-changes' ? 'Track changes of' : actionWords[action]} ${what}`,
        run: (operation) => runPower({ sessions, clusterId, action, vms, by }, operation),
      });
    },
    'vm.targets': async ({ clusterId, vms }) => ({
      targets: await findTargets({ sessions, clusterId, vms: named(vms) }),
    }),
    'vm.startTargets': ({ clusterId, node, uuid }) =>
      askMember(sessions, clusterId, node, 'vm.startTargets', { uuid }),
    'vm.startChoices': ({ clusterId, vms }) => ({
      choices: startChoices(readClusterState(sessions.views(), clusterId), named(vms)),
    }),
    'vm.startOn'({ clusterId, vms }) {
      const cluster = findCluster(sessions.views(), clusterId);
      const hosts = [...new Set(vms.map(({ to }) => to))];
      for (const host of hosts) requireMember(cluster, host);
      return start(clusterId, vms, {
        kind: 'vm-power',
        action: 'start',
        title: (what) => `Start ${what} on ${listed(hosts)}`,
        run: (operation) => runStartOn({ sessions, clusterId, vms, by }, operation),
      });
    },
    'vm.migrate'({ clusterId, vms: given, to }) {
      requireMember(findCluster(sessions.views(), clusterId), to);
      const vms = named(given);
      return start(clusterId, vms, {
        kind: 'vm-migration',
        title: (what) => `Migrate ${what} to ${to}`,
        run: (operation) => runMigration({ sessions, clusterId, vms, to, by }, operation),
      });
    },
  };
}

/** Creating a snapshot writes the VM's memory to disk, which takes long for a large VM. */
const changeMs = 35 * 60_000;

const titles = {
  take: 'Take a snapshot of',
  revert: 'Revert to a snapshot of',
  delete: 'Delete a snapshot of',
};

type SnapshotCalls = Pick<CallHandlers, 'vm.snapshots' | 'vm.changeSnapshot'>;

function createSnapshotCalls({ sessions, operations, editor: by }: VmCallsOptions): SnapshotCalls {
  return {
    'vm.snapshots': ({ clusterId, node, uuid }) =>
      askMember(sessions, clusterId, node, 'vm.snapshots', { uuid }),
    'vm.changeSnapshot'({ clusterId, node, uuid, change }) {
      const vm = { node, uuid, name: vmNames(sessions)(uuid) };
      const operationId = operations.start({
        kind: 'vm-snapshot',
        title: `${titles[change.what]} ${vm.name}`,
        clusterName: findCluster(sessions.views(), clusterId).name,
        changes: [],
        async run(operation) {
          const steps = new VmSteps([vm], operation);
          const options = { signal: operation.signal, timeoutMs: changeMs };
          try {
            await askMember(sessions, clusterId, node, 'vm.changeSnapshot', { uuid, change, by }, options);
            steps.ended(uuid);
          } catch (error) {
            steps.ended(uuid, toErrorInfo(error, { host: node }));
          }
          steps.finish();
        },
      });
      return { operationId };
    },
  };
}

type CopyCalls = Pick<
  CallHandlers,
  'copies.preview' | 'copies.decide' | 'copies.stop' | 'vm.states' | `replica.${'set' | 'start' | 'discard'}`
>;

function createCopyCalls({ sessions, editor: by }: VmCallsOptions): CopyCalls {
  // The host asks all others several times, and waits for each one that is silent.
  const patiently = { timeoutMs: 5 * 60_000 };
  return {
    'copies.preview': ({ clusterId, node, ...decision }) =>
      askMember(sessions, clusterId, node, 'copies.preview', decision, patiently),
    'copies.decide': ({ clusterId, node, ...decision }) =>
      askMember(sessions, clusterId, node, 'copies.decide', { ...decision, by }, patiently),
    'replica.set': ({ clusterId, node, ...request }) =>
      askMember(sessions, clusterId, node, 'replica.set', { ...request, by }, patiently),
    'vm.states': ({ clusterId, node, ...asked }) =>
      askMember(sessions, clusterId, node, 'vm.states', asked, patiently),
    'replica.start': ({ clusterId, node, ...request }) =>
      askMember(sessions, clusterId, node, 'replica.start', { ...request, by }, patiently),
    'replica.discard': ({ clusterId, node, ...request }) =>
      askMember(sessions, clusterId, node, 'replica.discard', { ...request, by }, patiently),
    'copies.stop': ({ clusterId, node, ...request }) =>
      askMember(sessions, clusterId, node, 'copies.stop', { ...request, by }, patiently),
  };
}
