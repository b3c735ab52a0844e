import { toErrorInfo } from '../../../src/contract/errors.ts';
import { askMember } from '../clusters/ask.ts';
import { findCluster } from '../clusters/clusterRef.ts';
import type { CallHandlers } from '../dispatch.ts';
import type { VmCallsOptions } from './vmCalls.ts';
import { vmNames } from './vmNames.ts';
import { VmSteps } from './vmSteps.ts';

/** Creating a snapshot writes the VM's memory to disk, which takes long for a large VM. */
const changeMs = 35 * 60_000;

const titles = {
  take: 'Take a snapshot of',
  revert: 'Revert to a snapshot of',
  delete: 'Delete a snapshot of',
};

export type SnapshotCalls = Pick<CallHandlers, 'vm.snapshots' | 'vm.changeSnapshot'>;

export function createSnapshotCalls({ sessions, operations, editor: by }: VmCallsOptions): SnapshotCalls {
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
