import type { ClusterSection, Member } from '../../../contract/cluster/clusterState.ts';
import { heartbeatSchema } from '../../../contract/cluster/heartbeats.ts';
import { configIfGood, type Host } from '../../host.ts';
import { readFolderLocks } from '../../run-files/folderLocks.ts';
import { clusterProblems } from './clusterProblems.ts';
import { heartbeatProblems } from './heartbeatProblems.ts';

export async function readCluster(host: Host): Promise<ClusterSection> {
  const [state, config, identity, heard, folderLocks] = await Promise.all([
    host.engine.state(),
    configIfGood(host),
    host.machine.identity(),
    host.heartbeats.heard(),
    readFolderLocks(host),
  ]);
  const members = await Promise.all(state.members.map((member) => withLoss(host, member)));
  const self = state.localNode ?? config?.nodeName ?? identity.hostname;
  const name = state.clusterName ?? config?.clusterName;
  return {
    engine: state.engine,
    quorate: state.quorate,
    members,
    links: state.links,
    // What they say changes every second.
    heartbeats: heard.map((one) => heartbeatSchema.parse(one)),
    folderLocks,
    fencing: state.fencing,
    quorumDisks: state.quorumDisks,
    virtualIps: state.virtualIps,
    backupDisks: state.backupDisks,
    problems: [
      ...clusterProblems(state, self),
      ...(config === undefined ? [] : heartbeatProblems(heard, state, self)),
    ],
    ...(config === undefined ? {} : { id: config.clusterId }),
    ...(name === undefined ? {} : { name }),
    ...(state.transport === undefined ? {} : { transport: state.transport }),
    ...(state.votes === undefined ? {} : { votes: state.votes }),
    ...(state.waitsFor === undefined ? {} : { waitsFor: state.waitsFor }),
    ...(state.timing === undefined ? {} : { timing: state.timing }),
  };
}

/**
 * Adds the time of the loss to a member that was lost and must be fenced. Never rejects, since this is only
 * displayed.
 */
async function withLoss(host: Host, member: Member): Promise<Member> {
  if (member.online || member.pacemaker?.state !== 'unclean') return member;
  const loss = await host.engine.lossOf(member.name, { allowCached: true }).catch(() => undefined);
  return loss?.detectedAt === undefined ? member : { ...member, lostAt: Math.floor(loss.detectedAt) };
}
