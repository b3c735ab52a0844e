import type { BackupDisk, BackupDiskSpec } from '../../../../contract/backups/backupDisk.ts';
import type {
  EngineTiming,
  Fencing,
  HeartbeatLink,
  Member,
} from '../../../../contract/cluster/clusterState.ts';
import type { VirtualIp, VirtualIpSpec } from '../../../../contract/cluster/virtualIp.ts';
import type { EngineState, EngineTrouble, WitnessState } from '../../../ports/clusterEngine.ts';
import { type Configuration, secondsOf } from './configuration.ts';
import { linkStats, localNodeId, type RuntimeNode, runtimeNodes } from './corosync/cmap.ts';
import type { CorosyncConf } from './corosync/corosyncConf.ts';
import type { Quorum } from './corosync/quorumtool.ts';
import type { WitnessClient } from './corosync/witnessClient.ts';
import type { PacemakerState } from './crmMon.ts';
import type { PoisonPillDisk } from './engineTools.ts';

/** Output of the tools. Undefined if they did not answer. */
export interface Answers {
  conf: CorosyncConf | undefined;
  cmap: ReadonlyMap<string, string> | undefined;
  stats: ReadonlyMap<string, string> | undefined;
  quorum: Quorum | undefined;
  witnessClient: WitnessClient | undefined;
  pacemaker: PacemakerState | undefined;
  fenceHistory: Fencing['history'];
  poisonPills: readonly PoisonPillDisk[];
  watchdog: Fencing['watchdog'];
  configuration: Configuration | undefined;
  sbdTimes: Pick<EngineTiming, 'watchdogS' | 'msgwaitS'>;
  /** Chosen at deployment. */
  fencingMethod: Fencing['method'] | undefined;
  trouble: EngineTrouble[];
}

export function composeState(answers: Answers): EngineState {
  const { conf, cmap, pacemaker } = answers;
  const nodes = cmap === undefined ? [] : runtimeNodes(cmap);
  const local = cmap === undefined ? undefined : nodes.find((node) => node.nodeId === localNodeId(cmap));
  const transport = transportOf(cmap?.get('totem.transport')) ?? conf?.transport;
  const clusterName = cmap?.get('totem.cluster_name') ?? conf?.clusterName;
  const address = cmap?.get('quorum.device.net.host');
  const configured: RuntimeNode[] = (conf?.nodes ?? []).map((node, index) => ({
    nodeId: node.nodeId ?? index + 1,
    name: node.name ?? `node${node.nodeId ?? index + 1}`,
    joined: false,
    addresses: node.addresses,
  }));
  return {
    engine: cmap === undefined ? 'stopped' : 'running',
    quorate: answers.quorum?.quorate ?? false,
    members: (cmap === undefined ? configured : nodes).map((node) => memberOf(node, pacemaker)),
    links: local === undefined ? [] : linksOf(local, nodes, answers.stats, transport ?? 'knet'),
    fencing: fencingOf(answers),
    quorumDisks: pacemaker?.quorumDisks ?? [],
    virtualIps: (answers.configuration?.virtualIps ?? []).map((spec) => virtualIpOf(spec, pacemaker)),
    backupDisks: (answers.configuration?.backupDisks ?? []).map((spec) => backupDiskOf(spec, pacemaker)),
    failures: pacemaker?.failures ?? [],
    trouble: answers.trouble,
    ...(cmap === undefined ? {} : { timing: timingOf(cmap, answers) }),
    ...(transport === undefined ? {} : { transport }),
    ...(clusterName === undefined ? {} : { clusterName }),
    ...(local === undefined ? {} : { localNode: local.name }),
    ...(answers.quorum?.votes === undefined ? {} : { votes: answers.quorum.votes }),
    ...waitOf(nodes, answers),
    ...(address !== undefined && { witness: { address, ...witnessOf(nodes, answers) } }),
    ...(pacemaker?.inMaintenance === true ? { inMaintenance: true } : {}),
  };
}

/** A vote that the client only keeps is gone at the next change of the members, so it does not count. */
function witnessOf(
  nodes: readonly RuntimeNode[],
  { cmap, quorum, witnessClient }: Answers,
): Omit<WitnessState, 'address'> {
  const isCast = (quorum?.votes?.total ?? 0) > nodes.filter(({ joined }) => joined).length;
  const isUncounted = cmap?.get('quorum.device.votes') === '0';
  const client = witnessClient?.state ?? (isCast ? 'answered' : 'unanswered');
  return {
    votes: client === 'answered' && (isCast || isUncounted),
    client,
    ...(isUncounted && { isUncounted }),
    ...(witnessClient?.dropsVote === true && { dropsVote: true }),
  };
}

/** If several hosts are missing, confirming that one of them is off is not enough. */
function waitOf(nodes: readonly RuntimeNode[], { cmap, quorum }: Answers): { waitsFor?: string } {
  const waits = cmap?.get('runtime.votequorum.wait_for_all_status') === '1' && quorum?.quorate === false;
  const [missing, ...more] = nodes.filter(({ joined }) => !joined);
  return waits && missing !== undefined && more.length === 0 ? { waitsFor: missing.name } : {};
}

/** The state of a host without a cluster engine. */
export const noEngine: EngineState = {
  engine: 'none',
  quorate: false,
  members: [],
  links: [],
  fencing: { method: 'none', agents: [], enabled: false, devices: [], watchdog: {}, history: [] },
  quorumDisks: [],
  virtualIps: [],
  backupDisks: [],
  failures: [],
  trouble: [],
};

function timingOf(cmap: ReadonlyMap<string, string>, answers: Answers): EngineTiming {
  const { sbdTimes, pacemaker } = answers;
  const properties = answers.configuration?.properties;
  const newWait = pacemaker?.hasNewNames ? properties?.get('fencing-watchdog-timeout') : undefined;
  const times = {
    tokenMs: numberOf(cmap.get('runtime.config.totem.token')),
    consensusMs: numberOf(cmap.get('runtime.config.totem.consensus')),
    witnessMs: cmap.has('quorum.device.model')
      ? numberOf(cmap.get('quorum.device.sync_timeout') ?? '30000')
      : undefined,
    stonithTimeoutS: pacemaker?.stonithTimeoutS,
    stonithWatchdogTimeoutS: secondsOf(newWait ?? properties?.get('stonith-watchdog-timeout')),
  };
  const known = Object.entries(times).filter(([, value]) => value !== undefined);
  return { ...sbdTimes, ...Object.fromEntries(known) };
}

function virtualIpOf(spec: VirtualIpSpec, pacemaker: PacemakerState | undefined): VirtualIp {
  const placed = pacemaker?.virtualIps.get(spec.name);
  return { ...spec, ...(placed ?? { on: null, state: 'unknown' }) };
}

const backupDiskOf = (spec: BackupDiskSpec, pacemaker: PacemakerState | undefined): BackupDisk => ({
  ...spec,
  ...(pacemaker?.backupDisks.get(spec.name) ?? { on: null, state: 'unknown' }),
});

const numberOf = (text: string | undefined): number | undefined =>
  text === undefined || !/^\d+$/.test(text) ? undefined : Number(text);

const transportOf = (text: string | undefined): 'knet' | 'udp' | 'udpu' | undefined =>
  text === 'knet' || text === 'udp' || text === 'udpu' ? text : undefined;

function memberOf(node: RuntimeNode, pacemaker: PacemakerState | undefined): Member {
  const view = pacemaker?.nodes.get(node.name);
  return {
    name: node.name,
    nodeId: node.nodeId,
    online: node.joined,
    ...(view === undefined ? {} : { pacemaker: view }),
  };
}

function linksOf(
  local: RuntimeNode,
  nodes: readonly RuntimeNode[],
  stats: ReadonlyMap<string, string> | undefined,
  transport: 'knet' | 'udp' | 'udpu',
): HeartbeatLink[] {
  const peers = nodes.filter((node) => node.nodeId !== local.nodeId);
  return [...local.addresses].map(([link, localAddress]) => ({
    link,
    localAddress,
    peers: peers.map((peer) => {
      // UDP transports have one link without statistics: it is connected if the host is a member.
      if (transport !== 'knet' || stats === undefined) return { peer: peer.name, connected: peer.joined };
      const { connected, average, worst } = linkStats(stats, peer.nodeId, link);
      return {
        peer: peer.name,
        connected,
        ...(average === undefined ? {} : { latencyUs: average }),
        ...(worst === undefined ? {} : { latencyMaxUs: worst }),
      };
    }),
  }));
}

function fencingOf({ pacemaker, poisonPills, watchdog, fencingMethod, fenceHistory }: Answers): Fencing {
  const agents = pacemaker?.fenceAgents ?? [];
  const method = pacemaker === undefined ? (fencingMethod ?? 'none') : methodOf(agents, fencingMethod);
  return {
    method,
    agents,
    enabled: pacemaker?.fencingEnabled ?? false,
    devices: [...poisonPills],
    watchdog,
    history: fenceHistory,
  };
}

/** SBD without a disk needs no resource, so only the choice made at deployment shows it. */
function methodOf(agents: readonly string[], chosen: Fencing['method'] | undefined): Fencing['method'] {
  if (agents.includes('fence_sbd')) return 'sbd-disk';
  if (agents.length > 0) return 'agent';
  return chosen === 'sbd-watchdog' ? 'sbd-watchdog' : 'none';
}
