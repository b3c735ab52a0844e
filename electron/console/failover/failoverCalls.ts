import { mayGoOnAlone } from '../../../src/contract/cluster/lastVote.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { requireConsistent } from '../../../src/planner/rules/policyProblems.ts';
import {
  ask,
  askMember,
  changeableFirst,
  clusterSeenBy,
  type MemberSession,
  onlineMembers,
  quorateMember,
} from '../clusters/ask.ts';
import { findCluster, requireConfirmation, requireMember } from '../clusters/clusterRef.ts';
import { keeperMember, vmwareOf } from '../clusters/keeper.ts';
import { vmNames } from '../clusters/vmNames.ts';
import type { CallHandlers, CallsOf } from '../dispatch.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { forecast } from './forecast.ts';
import { policyKeeper } from './policyKeeper.ts';
import { fetchRecord, type PastRecords } from './records.ts';

type FailoverCalls = CallsOf<
  'policy' | 'problems' | 'history' | 'failover' | 'maintenance' | 'failback' | 'moves'
> &
  Pick<CallHandlers, 'vm.resume' | 'vm.decide'>;

export interface FailoverCallsOptions {
  sessions: Sessions;
  records: PastRecords;
  /** Name of the admin at this console, as shown to other admins. */
  editor: string;
}

/** The calls about priorities, failovers and migrations. */
export function createFailoverCalls({ sessions, records, editor }: FailoverCallsOptions): FailoverCalls {
  return {
    async 'policy.set'({ clusterId, policy, changes }) {
      const cluster = findCluster(sessions.views(), clusterId);
      requireConsistent(policy, vmNames(sessions));
      const { session } = policyKeeper(sessions, cluster, policy);
      return await ask(session, 'policy.set', { policy, editedBy: editor, changes, knowsHungRules: true });
    },
    'policy.forecast': ({ clusterId, policy, failed }) =>
      forecast(sessions.views(), { clusterId, policy, failed, records: records.of(clusterId) }),
    async 'history.get'({ clusterId, id }) {
      return { record: await fetchRecord(sessions, clusterId, id) };
    },
    async 'failover.confirmFenced'({ clusterId, target, confirm }) {
      const cluster = findCluster(sessions.views(), clusterId);
      requireMember(cluster, target);
      requireConfirmation(confirm, target);
      requireSilent(sessions, clusterId, target);
      const waiting = waitingForWord(changeableFirst(sessions, cluster), target);
      const { session } = waiting ?? quorateMember(sessions, cluster, (name) => name !== target);
      await ask(session, 'fence.confirm', { target, by: editor });
      return {};
    },
    async 'problems.acknowledge'({ clusterId, problems }) {
      const { session } = quorateMember(sessions, findCluster(sessions.views(), clusterId));
      const accepts = problems.some(({ accepted }) => accepted !== undefined);
      return await ask(session, accepts ? 'problems.accept' : 'problems.acknowledge', {
        problems,
        by: editor,
      });
    },
    async 'problems.withdraw'({ clusterId, problems }) {
      const { session } = quorateMember(sessions, findCluster(sessions.views(), clusterId));
      return await ask(session, 'problems.withdraw', { problems });
    },
    'maintenance.enter': ({ clusterId, node }) =>
      askMember(sessions, clusterId, node, 'maintenance.enter', { by: editor }),
    'maintenance.leave': ({ clusterId, node, bringHome }) =>
      askMember(sessions, clusterId, node, 'maintenance.leave', { bringHome, by: editor }),
    'failback.start': ({ clusterId, node, uuids }) =>
      askMember(sessions, clusterId, node, 'failback.start', { uuids }),
    'vm.resume': ({ clusterId, node, uuids }) =>
      askMember(sessions, clusterId, node, 'vm.resume', { uuids, by: editor }),
    async 'vm.decide'({ clusterId, uuids, what }) {
      const { session } = quorateMember(sessions, findCluster(sessions.views(), clusterId));
      const problems = vmwareOf(sessions.views(), clusterId)?.problems ?? [];
      const ofEsxi = new Set(problems.flatMap(({ down = [] }) => down.map(({ uuid }) => uuid)));
      const [esxi, kvm] = [
        uuids.filter((uuid) => ofEsxi.has(uuid)),
        uuids.filter((uuid) => !ofEsxi.has(uuid)),
      ];
      if (esxi.length > 0)
        await ask(keeperMember(sessions, clusterId).session, 'vmware.decide', {
          uuids: esxi,
          what,
          by: editor,
        });
      return kvm.length === 0 ? {} : await ask(session, 'vm.decide', { uuids: kvm, what, by: editor });
    },
    'moves.cancel': ({ clusterId, node }) => askMember(sessions, clusterId, node, 'moves.cancel', {}),
  };
}

/**
 * The host without quorum that must hear that `target` is off. Each host counts only the confirmations that it
 * got itself, so all go to the one that has most of them, or else to the first.
 */
function waitingForWord(members: readonly MemberSession[], target: string): MemberSession | undefined {
  const waiting = members.find((member) => clusterSeenBy(member)?.waitsFor === target);
  if (waiting !== undefined || members.some((member) => clusterSeenBy(member)?.quorate === true))
    return waiting;
  const confirmed = (member: MemberSession): number => clusterSeenBy(member)?.confirmedOff?.length ?? 0;
  return members
    .filter((member) => {
      const view = clusterSeenBy(member);
      return view !== undefined && mayGoOnAlone(view);
    })
    .sort((a, b) => confirmed(b) - confirmed(a))[0];
}

/** Throws `conflict` if there is any sign that the host is alive, because its VMs would then run twice. */
function requireSilent(sessions: Sessions, clusterId: string, target: string): void {
  const cluster = findCluster(sessions.views(), clusterId);
  const witness = onlineMembers(sessions, cluster).find(({ session }) =>
    session.view().sections.cluster?.members.some((member) => member.name === target && member.online),
  );
  // Its VMs may run on although its host program cannot, for example after the loss of its system disk.
  const answers = cluster.ref.members.some(
    ({ nodeName, hostId }) => nodeName === target && sessions.connected().has(hostId),
  );
  if (!answers && witness === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    host: target,
    message: `${target} is up, so it was not confirmed as off.`,
    cause: answers
      ? 'It answers this console over SSH.'
      : `${witness?.name ?? 'A host'} sees it as a member of the cluster.`,
    remedy: `Power ${target} off first, and check that it really is off.`,
  });
}
