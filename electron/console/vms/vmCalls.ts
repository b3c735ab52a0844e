import { listed } from '../../../src/contract/listed.ts';
import { actionWords } from '../../../src/contract/vm/vmPower.ts';
import { askMember } from '../clusters/ask.ts';
import { findCluster, requireMember } from '../clusters/clusterRef.ts';
import type { CallHandlers } from '../dispatch.ts';
import { readClusterState } from '../failover/clusterState.ts';
import type { OperationRequest, Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { findTargets, runMigration } from './migration.ts';
import { runPower } from './runPower.ts';
import { createSnapshotCalls, type SnapshotCalls } from './snapshotCalls.ts';
import { startChoices } from './startChoices.ts';
import { runStartOn } from './startOn.ts';
import { vmNames } from './vmNames.ts';
import type { NamedVm } from './vmSteps.ts';

export type VmCalls = Pick<
  CallHandlers,
  'vm.needs' | 'vm.power' | 'vm.targets' | 'vm.migrate' | 'vm.startTargets' | 'vm.startChoices' | 'vm.startOn'
> &
  SnapshotCalls;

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
    return vms.map((vm) => ({ ...vm, name: nameOf(vm.uuid) }));
  };
  const start = (
    clusterId: string,
    vms: readonly NamedVm[],
    request: Pick<OperationRequest, 'kind' | 'action' | 'run'> & { title: (vms: string) => string },
  ): { operationId: string } => {
    const cluster = findCluster(sessions.views(), clusterId);
    for (const { node } of vms) requireMember(cluster, node);
    const [first] = vms;
    const title = request.title(vms.length === 1 && first !== undefined ? first.name : `${vms.length} VMs`);
    // `changes` is empty, so that operations on the same VM do not exclude each other: an admin must be able
    // to force off a VM whose shutdown hangs. The hosts decide what is allowed.
    const options = { clusterName: cluster.name, changes: [], forgetWhenDone: true };
    return { operationId: operations.start({ ...request, ...options, title }) };
  };
  return {
    ...createSnapshotCalls(options),
    'vm.needs': ({ clusterId, node, uuid }) => askMember(sessions, clusterId, node, 'vm.needs', { uuid }),
    'vm.power'({ clusterId, action, vms: given }) {
      const vms = named(given);
      return start(clusterId, vms, {
        kind: 'vm-power',
        action,
        title: (what) => `${actionWords[action]} ${what}`,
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
