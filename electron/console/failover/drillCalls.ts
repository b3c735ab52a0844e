import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import type { RehearsedFailure } from '../../../src/contract/console-api/calls/clusterCalls.ts';
import { predictTimes } from '../../../src/planner/predictTimes.ts';
import { ask, quorateMember } from '../clusters/ask.ts';
import { findCluster, requireConfirmation, requireMember } from '../clusters/clusterRef.ts';
import { readClusterState } from '../clusters/clusterState.ts';
import { isEsxiHost, keeperMember, vmwareOf } from '../clusters/keeper.ts';
import { requireUnlocked } from '../deploy/index.ts';
import type { CallsOf } from '../dispatch.ts';
import type { Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { FENCE_MS, runDrill } from './drill.ts';
import { esxiFigures, timeFigures } from './figures.ts';
import type { PastRecords } from './records.ts';

type DrillCalls = CallsOf<'drill'>;

export interface DrillCallsOptions {
  sessions: Sessions;
  operations: Operations;
  records: PastRecords;
  editor: string;
}

/** The calls about fire drills. */
export function createDrillCalls({ sessions, operations, records, editor }: DrillCallsOptions): DrillCalls {
  return {
    async 'drill.rehearse'({ clusterId, target }): Promise<RehearsedFailure> {
      const cluster = findCluster(sessions.views(), clusterId);
      const isEsxi = isEsxiHost(sessions.views(), clusterId, target);
      if (!isEsxi) requireMember(cluster, target);
      const rehearsal = await (isEsxi
        ? ask(
            keeperMember(sessions, clusterId).session,
            'vmware.rehearse',
            { target },
            { timeoutMs: FENCE_MS },
          )
        : ask(quorateMember(sessions, cluster, (name) => name !== target).session, 'drill.rehearse', {
            target,
          }));
      const state = readClusterState(sessions.views(), clusterId);
      const figures = isEsxi
        ? esxiFigures(vmwareOf(sessions.views(), clusterId), [target])
        : timeFigures(state.cluster, state.hosts.length, records.of(clusterId));
      return { rehearsal, ...predictTimes(rehearsal.plan, state.policy ?? initialPolicy, figures) };
    },
    'drill.run'({ clusterId, target, confirm }) {
      const cluster = findCluster(sessions.views(), clusterId);
      if (!isEsxiHost(sessions.views(), clusterId, target)) requireMember(cluster, target);
      requireConfirmation(confirm, target);
      const title = `Fire drill: ${target} fails`;
      const changes = [clusterId, ...cluster.ref.members.map(({ hostId }) => hostId)];
      return {
        operationId: operations.start({
          kind: 'drill',
          title,
          changes,
          clusterName: cluster.name,
          run: async (operation) => {
            const { signal } = operation;
            await requireUnlocked({ hosts: sessions.connected(), changes, signal, by: editor, work: title });
            await runDrill({ sessions, clusterId, target, by: editor }, operation);
          },
        }),
      };
    },
  };
}
