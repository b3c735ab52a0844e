import type { Logger } from 'pino';
import type { ClusterChange } from '../../../src/contract/deployment/change.ts';
import type { DeploymentSpec } from '../../../src/contract/deployment/deployment.ts';
import * as deployment from '../deploy/index.ts';
import type { CallsOf } from '../dispatch.ts';
import { refuseDeployedEmbedded, refuseEmbedded } from '../embedded/refuse.ts';
import type { OperationContext, OperationRequest, Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import {
  findCluster,
  findRememberedCluster,
  type KnownCluster,
  refuseBackupDisks,
  requireConfirmation,
  requireMember,
  withRemembered,
} from './clusterRef.ts';
import { esxiSiteOf, leaveEsxi } from './leaveEsxi.ts';
import type { Members } from './members.ts';
import { untilConnected } from './untilConnected.ts';
import { createWizardCalls } from './wizardCalls.ts';

export interface ClusterCallsOptions {
  sessions: Sessions;
  members: Members;
  operations: Operations;
  /** The admin at this console, for the history of the clusters. */
  editor: string;
  logger: Logger;
  /** The embedded hosts. Null if there are none. */
  embedded: () => { bare: boolean } | null;
  /** Version of this console. */
  version: string;
  /** Read again for each operation, since development builds replace these files. */
  hostResources: () => Promise<deployment.HostResources>;
}

/** What the history says about a change that has ended. */
function noteOf({ remove = [], add, ...rest }: ClusterChange, title: string): string {
  const isPlain = rest.witness === undefined && rest.fencing === undefined;
  if (isPlain && add !== undefined && remove.length === 0)
    return `${add.host.nodeName} was added to the cluster.`;
  if (isPlain && add === undefined && remove.length === 1)
    return `${remove[0]} was removed from the cluster.`;
  return `The change “${title}” has ended.`;
}

type ClusterCalls = CallsOf<'deploy'>;

/** The calls about deploying, changing and removing clusters. */
export function createClusterCalls(options: ClusterCallsOptions): ClusterCalls {
  const { sessions, members, operations, editor, logger, embedded, version, hostResources } = options;

  const proofContextOf = (operation: OperationContext): deployment.ProofContext => ({
    hosts: sessions.connected(),
    resources: { version },
    reporter: { step: operation.step, finding: operation.finding },
    signal: operation.signal,
  });
  const contextOf = async (operation: OperationContext): Promise<deployment.DeployContext> => ({
    ...proofContextOf(operation),
    resources: await hostResources(),
  });

  const lockOf = (
    { changes, title }: Pick<OperationRequest, 'changes' | 'title'>,
    { signal }: OperationContext,
  ) => ({ hosts: sessions.connected(), changes, signal, by: editor, work: title });

  /**
   * Starts an operation that changes hosts of `request.changes`. Other consoles cannot change them until it
   * ends.
   */
  const startChange = (
    request: Omit<OperationRequest, 'run'>,
    run: (context: deployment.DeployContext) => Promise<void>,
  ) => ({
    operationId: operations.start({
      ...request,
      run: async (operation) => {
        await deployment.whileLocked(lockOf(request, operation), async ({ areTaken, ...locked }) => {
          const finding: typeof operation.finding = (found) => {
            // It would tell the admin to stop what the other console has just set up.
            if (!areTaken()) operation.finding(found);
          };
          await run({ ...(await contextOf({ ...operation, finding })), ...locked });
        });
      },
    }),
  });

  /** Refreshes the hosts even if the work failed: it may have installed, replaced or removed vmcl by then. */
  const refreshAfter = async <T>(hostIds: readonly string[], work: Promise<T>): Promise<T> => {
    try {
      return await work;
    } finally {
      for (const hostId of hostIds) sessions.refreshIfThere(hostId);
    }
  };

  /** Has one of these hosts add an entry to the history of the cluster once the work is done. */
  const noteAfter = async (
    hostIds: readonly string[],
    text: string,
    work: Promise<unknown>,
  ): Promise<void> => {
    await work;
    const connected = sessions.connected();
    const remotes = hostIds.flatMap((hostId) => connected.get(hostId) ?? []);
    const problem = await deployment.noteDeployment(remotes, { text, by: editor });
    if (problem !== null) logger.warn({ text, problem }, 'a deployment was not noted by its hosts');
  };

  const requireDeployable = (hostIds: readonly string[]): void =>
    refuseDeployedEmbedded(sessions, hostIds, embedded());
  const hostIdsOf = ({ hosts, witness }: DeploymentSpec) =>
    [...hosts, ...(witness === undefined ? [] : [witness])].map(({ hostId }) => hostId);
  const memberIds = (cluster: KnownCluster) => cluster.ref.members.map((member) => member.hostId);
  const changesOf = (cluster: KnownCluster) => [cluster.ref.clusterId, ...memberIds(cluster)];
  const aloneNameOf = async (hostId: string): Promise<string> => {
    const session = sessions.get(hostId);
    return (
      session.view().entry.pinned?.nodeName ??
      deployment.nodeNameFor(await deployment.probeOf(session.remote()).output('uname', '-n'))
    );
  };

  /** Starts a test that resets one host. */
  const startReset = (
    { clusterId, target, confirm }: { clusterId: string; target: string; confirm: string },
    title: string,
    test: typeof deployment.fenceTest | typeof deployment.watchdogTest,
  ) => {
    const cluster = findCluster(sessions.views(), clusterId);
    requireMember(cluster, target);
    requireConfirmation(confirm, target);
    const changes = changesOf(cluster);
    return {
      operationId: operations.start({
        kind: 'fence-test',
        title,
        clusterName: cluster.name,
        changes,
        run: async (operation) => {
          await deployment.requireUnlocked(lockOf({ changes, title }, operation));
          await test(cluster.ref, target, proofContextOf(operation), editor);
        },
      }),
    };
  };

  const reading = () => ({ hosts: sessions.connected(), signal: new AbortController().signal });
  const changeable = (clusterId: string, { remove = [] }: ClusterChange = {}): KnownCluster => {
    const views = sessions.views();
    const cluster = remove.reduce(
      (known, node) => withRemembered(known, views, node),
      findCluster(views, clusterId),
    );
    refuseEmbedded(sessions, memberIds(cluster));
    return cluster;
  };
  const startClusterChange = (
    cluster: KnownCluster,
    change: ClusterChange,
    { preview, hosts, joining, leavingIds, witnessIds }: deployment.ChangeReview,
    reviewed?: string,
  ) => {
    const hostIds = hosts.map(({ hostId }) => hostId);
    const onLeft = (): Promise<void> => members.dismiss(leavingIds);
    return startChange(
      {
        // The log of operations has no other kinds for changes, and earlier releases must still read it.
        kind: leavingIds.length > 0 ? 'remove-host' : 'add-host',
        title: preview.title,
        clusterName: cluster.name,
        changes: [...new Set([...changesOf(cluster), ...hostIds, ...leavingIds, ...witnessIds])],
      },
      async (context) => {
        const work = () =>
          deployment.changeCluster(cluster.ref, change, context, { reviewed, by: editor, onLeft });
        const noted = noteAfter(hostIds, noteOf(change, preview.title), members.keepDeployed(joining, work));
        await refreshAfter([...hostIds, ...leavingIds], noted);
      },
    );
  };

  return {
    ...createWizardCalls({ sessions, logger, editor, requireDeployable }),

    // The spec names the hosts itself, so this does not need `findCluster`, and can repair clusters that
    // `findCluster` refuses.
    'deploy.preflight'(spec) {
      requireDeployable(hostIdsOf(spec));
      return {
        operationId: operations.start({
          kind: 'preflight',
          title: `Check the hosts of ${spec.clusterName}`,
          clusterName: spec.clusterName,
          changes: [],
          run: async (operation) => {
            await untilConnected(sessions, hostIdsOf(spec), operation.signal);
            await deployment.preflight(spec, await contextOf(operation));
          },
        }),
      };
    },
    async 'deploy.plan'(spec) {
      requireDeployable(hostIdsOf(spec));
      const { signal } = new AbortController();
      return await deployment.plan(spec, {
        hosts: sessions.connected(),
        resources: await hostResources(),
        signal,
      });
    },
    'deploy.run'({ spec, planId }) {
      const hostIds = hostIdsOf(spec);
      requireDeployable(hostIds);
      return startChange(
        {
          kind: 'deploy',
          title: `Deploy ${spec.clusterName}`,
          clusterName: spec.clusterName,
          changes: hostIds,
        },
        async (context) =>
          await refreshAfter(
            hostIds,
            noteAfter(
              hostIds,
              `${spec.clusterName} was deployed on ${spec.hosts.map(({ nodeName }) => nodeName).join(', ')}.`,
              members.keepDeployed(spec.hosts, () => deployment.deploy(spec, context, { planId })),
            ),
          ),
      );
    },
    async 'deploy.reviewAlone'({ hostId }) {
      requireDeployable([hostId]);
      const node = { name: await aloneNameOf(hostId), hostId, remote: sessions.get(hostId).remote() };
      const { signal } = new AbortController();
      return { findings: await deployment.reviewAlone(node, { resources: await hostResources(), signal }) };
    },
    async 'deploy.alone'({ hostId }) {
      requireDeployable([hostId]);
      const nodeName = await aloneNameOf(hostId);
      const hosts = [{ hostId, nodeName }];
      const setUp = async (context: deployment.DeployContext): Promise<void> => {
        for (const node of deployment.nodesOf(hosts, context)) await deployment.setUpAlone(node, context);
      };
      return startChange(
        { kind: 'deploy', title: `Install Minime on ${nodeName}`, clusterName: nodeName, changes: [hostId] },
        (context) =>
          refreshAfter(
            [hostId],
            noteAfter(
              [hostId],
              `Minime was installed on ${nodeName}.`,
              members.keepDeployed(hosts, () => setUp(context)),
            ),
          ),
      );
    },
    'deploy.shrink'({ clusterId, node, confirm }) {
      const views = sessions.views();
      const cluster = findRememberedCluster(views, clusterId);
      refuseEmbedded(sessions, memberIds(cluster));
      requireMember(cluster, node);
      requireConfirmation(confirm, cluster.name);
      refuseBackupDisks(views, clusterId);
      const idsOf = (stays: boolean) =>
        cluster.ref.members
          .filter(({ nodeName }) => (nodeName === node) === stays)
          .map(({ hostId }) => hostId);
      return startChange(
        {
          kind: 'remove-host',
          title: `Shrink ${cluster.name} to ${node}`,
          clusterName: cluster.name,
          changes: changesOf(cluster),
        },
        async (context) => {
          const shrinking = deployment.shrink(cluster.ref, node, context, () => {
            // Their running program has lost the ID of the cluster, and may report it as a foreign one.
            for (const hostId of idsOf(false)) sessions.refreshIfThere(hostId);
          });
          await refreshAfter(
            memberIds(cluster),
            noteAfter(idsOf(true), `${node} continues as a single host.`, shrinking),
          );
          await members.forget(idsOf(false));
        },
      );
    },
    'deploy.verify'({ clusterId }) {
      const cluster = findCluster(sessions.views(), clusterId);
      return {
        operationId: operations.start({
          kind: 'verify',
          title: `Verify ${cluster.name}`,
          clusterName: cluster.name,
          changes: [],
          run: async (operation) => {
            await deployment.verify(cluster.ref, proofContextOf(operation));
          },
        }),
      };
    },
    'deploy.fenceTest': (input) => startReset(input, `Fence ${input.target}`, deployment.fenceTest),
    'deploy.watchdogTest': (input) =>
      startReset(input, `Test the watchdog of ${input.target}`, deployment.watchdogTest),
    'deploy.removeCluster'({ clusterId, confirm }) {
      const cluster = findRememberedCluster(sessions.views(), clusterId);
      requireDeployable(memberIds(cluster));
      requireConfirmation(confirm, cluster.name);
      return startChange(
        {
          kind: 'remove-cluster',
          title: `Remove ${cluster.name}`,
          clusterName: cluster.name,
          changes: changesOf(cluster),
        },
        async (context) => {
          const first = () => leaveEsxi(esxiSiteOf(sessions, cluster, editor, context.signal), context);
          const { unreachable } = await refreshAfter(
            memberIds(cluster),
            deployment.removeCluster(cluster.ref, context, { first }),
          );
          // The next removal must still know which hosts are done: only then does it erase the disks.
          if (unreachable.length === 0) await members.forget(memberIds(cluster));
        },
      );
    },
    'deploy.choices': ({ clusterId }) => deployment.choicesOf(changeable(clusterId).ref, reading()),
    async 'deploy.previewChange'({ clusterId, change }) {
      return (await deployment.reviewChange(changeable(clusterId, change).ref, change, reading())).preview;
    },
    async 'deploy.change'({ clusterId, change, reviewed, confirm = '' }) {
      const cluster = changeable(clusterId, change);
      const review = await deployment.reviewChange(cluster.ref, change, reading());
      requireConfirmation(confirm, review.preview.confirm ?? confirm);
      return startClusterChange(cluster, change, review, reviewed);
    },
    async 'deploy.addHost'({ clusterId, ...add }) {
      const cluster = changeable(clusterId);
      return startClusterChange(
        cluster,
        { add },
        await deployment.reviewChange(cluster.ref, { add }, reading()),
      );
    },
    async 'deploy.removeHost'({ clusterId, node, confirm }) {
      const change = { remove: [node] };
      const cluster = changeable(clusterId, change);
      requireMember(cluster, node);
      requireConfirmation(confirm, node);
      return startClusterChange(
        cluster,
        change,
        await deployment.reviewChange(cluster.ref, change, reading()),
      );
    },
    async 'deploy.reviewUpdate'({ clusterId }) {
      const cluster = findRememberedCluster(sessions.views(), clusterId);
      refuseEmbedded(sessions, memberIds(cluster));
      const { signal } = new AbortController();
      return await deployment.reviewUpdate(cluster.ref, {
        hosts: sessions.connected(),
        resources: await hostResources(),
        signal,
      });
    },
    'deploy.updateHostProgram'({ clusterId, reviewed }) {
      const cluster = findRememberedCluster(sessions.views(), clusterId);
      refuseEmbedded(sessions, memberIds(cluster));
      return startChange(
        {
          kind: 'update-host-program',
          title: `Update the host program of ${cluster.name}`,
          clusterName: cluster.name,
          changes: changesOf(cluster),
        },
        async (context) =>
          await refreshAfter(
            memberIds(cluster),
            noteAfter(
              memberIds(cluster),
              'The host program was brought up to date.',
              deployment.updateHostProgram(cluster.ref, context, { reviewed }),
            ),
          ),
      );
    },
  };
}
