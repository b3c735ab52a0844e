import type { ClusterSection, Member } from '../../../contract/cluster/clusterState.ts';
import { type Heard, heartbeatSchema } from '../../../contract/cluster/heartbeats.ts';
import type { Finding } from '../../../contract/finding.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { firstOf } from '../../../util/words.ts';
import { confirmedOff } from '../../actions/drill/confirmOff.ts';
import { pauseProblems } from '../../actions/pause/problems.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { readFolderLocks } from '../../cluster/run-files/folderLocks.ts';
import { readPause } from '../../cluster/run-files/pause.ts';
import { readLeaving } from '../../cluster/run-files/siteStop.ts';
import { lastWatchdogTest } from '../../cluster/run-files/watchdogTest.ts';
import { configIfGood, type Host } from '../../host.ts';
import type { EngineState } from '../../ports/clusterEngine.ts';
import { missingVms } from '../../wanted/vmLists.ts';
import { clusterProblems } from './clusterProblems.ts';
import { membershipProblems } from './membershipProblems.ts';

export async function readCluster(host: Host): Promise<ClusterSection> {
  const [state, config, identity, heard, folderLocks] = await Promise.all([
    host.engine.state(),
    configIfGood(host),
    host.machine.identity(),
    host.heartbeats.heard(),
    readFolderLocks(host),
  ]);
  const [pause, leaving] = await Promise.all([readPause(host), readLeaving(host)]);
  const members = await Promise.all(state.members.map((member) => withLoss(host, member)));
  const { watchdog } = state.fencing;
  const test = await lastWatchdogTest(host, watchdog);
  const { witness } = state;
  const self = state.localNode ?? config?.nodeName ?? identity.hostname;
  const name = state.clusterName ?? config?.clusterName;
  return {
    engine: state.engine,
    alone: state.alone,
    quorate: state.quorate,
    members,
    links: state.links,
    // What they say changes every second.
    heartbeats: heard.map((one) => heartbeatSchema.parse(one)),
    folderLocks,
    fencing: test === undefined ? state.fencing : { ...state.fencing, watchdog: { ...watchdog, test } },
    quorumDisks: state.quorumDisks,
    virtualIps: state.virtualIps,
    backupDisks: state.backupDisks,
    problems: [
      ...(pause === undefined
        ? await Promise.all(clusterProblems(state, self).map((problem) => withVms(host, state, problem)))
        : pauseProblems({
            self,
            pause,
            leaving,
            engine: state.engine,
            hasRejoined: await hasFlag(host, 'rejoined'),
            missing: await missingVms(host),
            now: host.clock.now(),
          })),
      ...membershipProblems(config),
      ...(config === undefined || state.alone
        ? []
        : heartbeatProblems(heard, state, self, config.sharedFolders?.length !== 0)),
    ],
    ...(config === undefined ? {} : { id: config.clusterId }),
    name,
    transport: state.transport,
    votes: state.votes,
    waitsFor: state.waitsFor,
    witness: witness && { address: witness.address, votes: witness.votes, dropsVote: witness.dropsVote },
    pause,
    leaving,
    sparesOthers: true,
    confirmedOff: state.quorate ? undefined : Object.keys(await confirmedOff(host)),
    sharesNothing: (config?.sharedFolders?.length === 0 && !isAlone(config)) || undefined,
    timing: state.timing,
  };
}

/** No failover begins without the fencing, so nothing else names these VMs for as long as that lasts. */
async function withVms(host: Host, { members }: EngineState, problem: Finding): Promise<Finding> {
  if (problem.id !== 'fencing-failed' || members.some(({ name, online }) => online && name === problem.host))
    return problem;
  const names = (await missingVms(host)).flatMap((vm) => (vm.host === problem.host ? vm.name : []));
  if (names.length === 0) return problem;
  return {
    ...problem,
    cause: `${problem.cause ?? ''} Its VMs may be down: ${firstOf(names.sort(), 20)}.`.trim(),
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

/** What is wrong with this host's heartbeat on the storage, and with its cables. Pure. */
function heartbeatProblems(
  heard: readonly Heard[],
  { engine, members }: EngineState,
  self: string,
  sharesStorage: boolean,
): Finding[] {
  if (engine === 'none') return [];
  const own = heard.filter(({ host, via }) => host === self && via === 'storage');
  const isOnline = (name: string): boolean => members.some((one) => one.name === name && one.online);
  const cables = heard.filter(
    ({ host, via, state }) => via === 'serial' && state !== 'beating' && isOnline(host),
  );
  return [
    ...(own.length === 0 && sharesStorage ? [notRunning(self)] : []),
    ...own.filter(({ state }) => state !== 'beating').map(notWritten),
    ...cables.map((cable) => cableDown(self, cable)),
  ];
}

const risk = 'Without it, a failover relies on the fencing alone, or waits for an admin.';

const notRunning = (host: string): Finding => ({
  id: 'storage-heartbeat-off',
  severity: 'warning',
  host,
  title: `${host} has no heartbeat on the shared storage.`,
  cause: `minime-heartbeat.service does not run. ${risk}`,
  remedy: 'Start it. See journalctl -u minime-heartbeat for the reason.',
  command: 'systemctl start minime-heartbeat',
});

const notWritten = ({ host, place, cause }: Heard): Finding => ({
  id: 'storage-heartbeat-not-written',
  severity: 'warning',
  host,
  subject: place,
  title: `${host} cannot write its heartbeat to ${place}.`,
  cause: `${cause ?? ''} ${risk}`.trim(),
  remedy: cause?.includes('Permission denied')
    ? 'Let root write there. NFS exports have root_squash by default: export the folder with no_root_squash.'
    : 'Check that the storage is mounted and answers.',
});

const cableDown = (self: string, { host, place, cause }: Heard): Finding => ({
  id: 'serial-heartbeat-down',
  severity: 'warning',
  host: self,
  subject: place,
  title: `${self} does not hear ${host} on the serial cable.`,
  cause: cause ?? `Nothing arrives at ${place}, although ${host} is in the cluster.`,
  remedy: `Check the cable, and that minime-agent runs on ${host}.`,
});
