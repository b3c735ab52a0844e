import type { ErrorInfo } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import { listed } from '../../contract/listed.ts';
import type { EngineState } from '../ports/clusterEngine.ts';
import { homeOfResource } from '../protection/sync/blockedDisks.ts';

export interface OwnState {
  self: string;
  /** True if Corosync and Pacemaker answer. */
  hasEngine: boolean;
  /** True if this host has booted, and has not had its quorum disk since. */
  waitsForDisk: boolean;
  /** Unix milliseconds. */
  now: number;
}

/** Pacemaker finds a missing agent anew every 40 s or so. */
const stillFailsMs = 70_000;

/**
 * Why VMs may be down that no host looks after: only a host that has mounted a quorum disk reports its VMs. Each host speaks
 * for itself, since any other may lack an agent. The first member also speaks for hosts that are gone. Pure.
 */
export function whatVmsWaitFor(
  state: EngineState,
  { self, hasEngine, waitsForDisk, now }: OwnState,
): Finding[] {
  const { engine, quorate } = state;
  if (engine === 'none') return [];
  if (!hasEngine) return [noEngine(state, self)];
  if (!quorate) return [noQuorum(state, self)];
  const agentless = withoutAgent(state, now);
  const working = workingHosts(state, now);
  const isMine = (home: string): boolean => home === self || (working[0] === self && !working.includes(home));
  const unmounted = unmountedDisks(state).filter(({ host = '' }) => isMine(host));
  const isNamed = unmounted.some(({ host }) => host === self);
  return [
    ...unmounted,
    ...(waitsForDisk && !isNamed ? [notBack(state, self)] : []),
    ...(working[0] === self ? [...agentless].map((host) => noAgent(state, host)) : []),
  ];
}

/** Hosts on which Pacemaker keeps starting the agent in vain. They keep their quorum disks, and do nothing with them. */
export const withoutAgent = ({ failures, members }: EngineState, now: number): Set<string> =>
  new Set(
    failures
      .filter(({ resource, at = 0 }) => resource.startsWith('vmcl-agent-') && now - at < stillFailsMs)
      .map(({ node }) => node)
      .filter((node) => members.some(({ name, online }) => name === node && online)),
  );

function noAgent({ quorumDisks }: EngineState, host: string): Finding {
  const homes = quorumDisks.filter(({ mountedOn }) => mountedOn === host).map(({ home }) => home);
  return {
    id: 'agent-not-running',
    severity: 'error',
    host,
    title: `The agent of ${host} does not run: ${host} starts no VMs.`,
    cause: `VMs of ${listed(homes.length === 0 ? [host] : homes)} that are down stay down.`,
    remedy: `On ${host}, see systemctl status minime-agent.`,
  };
}

/** The quorum disks that no host has mounted, whoever speaks for them. Pure. */
export const unmountedDisks = ({ quorate, quorumDisks }: EngineState): Finding[] =>
  quorate ? quorumDisks.filter(({ mountedOn }) => mountedOn === null).map(notMounted) : [];

function noEngine({ engine, fencing }: EngineState, self: string): Finding {
  const pills = fencing.devices.filter(({ readable }) => !readable).map(({ path }) => path);
  return {
    id: 'engine-not-running',
    severity: 'error',
    host: self,
    title: `The cluster engine of ${self} does not run: ${self} starts no VMs.`,
    cause:
      pills.length > 0
        ? `SBD needs the poison-pill disk ${pills.join(', ')}, which cannot be read.`
        : `${engine === 'running' ? 'Pacemaker' : 'Corosync'} was stopped, or does not start.`,
    remedy:
      pills.length > 0
        ? 'Bring that storage back. After a boot, the engine then starts by itself.'
        : `On ${self}, see systemctl status corosync sbd pacemaker. To start it: systemctl start pacemaker.`,
  };
}

const noQuorum = ({ votes, waitsFor, members }: EngineState, self: string): Finding => ({
  id: 'no-quorum',
  severity: 'error',
  title: `${self} has no quorum: VMs that are down stay down.`,
  cause:
    waitsFor === undefined
      ? `Only ${votes?.total ?? 0} of ${votes?.expected ?? members.length} votes are present.`
      : `It has not seen ${waitsFor} since it started.`,
  remedy:
    waitsFor === undefined
      ? 'Bring back the missing hosts, or the links to them. If they cannot come back, make sure that they are off, then run vmcl confirm-off for each.'
      : `Switch ${waitsFor} on. If it cannot come back, make sure that it is off, then run: vmcl confirm-off ${waitsFor}.`,
});

const notMounted = ({ home, failure }: EngineState['quorumDisks'][number]): Finding => ({
  id: 'quorum-disk-unattended',
  severity: 'error',
  host: home,
  title: `No host can mount the quorum disk of ${home}: VMs of ${home} that are down stay down.`,
  cause: failure ?? 'Its resource is stopped.',
  remedy: 'Check its storage. Minime keeps trying to mount it.',
});

/** Whatever else keeps a booted host from its VMs. */
function notBack({ quorumDisks }: EngineState, self: string): Finding {
  const { mountedOn, failure } = quorumDisks.find(({ home }) => home === self) ?? {};
  return {
    id: 'host-not-back',
    severity: 'error',
    host: self,
    title: `${self} has booted, but does not get its quorum disk.`,
    cause:
      failure ?? `Pacemaker has it on ${mountedOn ?? 'no host'}. Without it, ${self} starts none of its VMs.`,
    remedy: `On ${self}, see vmcl status.`,
  };
}

export const cannotLookAfter = (
  self: string,
  home: string,
  { message, remedy }: Omit<ErrorInfo, 'kind'>,
): Finding => ({
  id: 'quorum-disk-unattended',
  severity: 'error',
  host: home,
  title: `${self} cannot restart ${home === self ? 'its VMs' : `the VMs of ${home}`}: those that are down stay down.`,
  cause: message,
  remedy: remedy ?? `On ${self}, see vmcl status, and journalctl -u minime-agent.`,
});

/**
 * Returns the quorum disks that a host could not give up, if this host is the one to speak for them. No agent
 * looks after their VMs. The host that holds such a disk may be shutting down, so another one speaks. Pure.
 */
export function blockedDisks(state: EngineState, self: string, now: number): Finding[] {
  if (!state.quorate) return [];
  const working = workingHosts(state, now);
  return state.failures.flatMap(({ resource, operation, node, reason }): Finding[] => {
    const home = homeOfResource(resource);
    const isHeld = state.members.some(({ name, online }) => name === node && online);
    const speaker = working.find((name) => name !== node) ?? node;
    if (home === undefined || operation !== 'stop' || !isHeld || speaker !== self) return [];
    return [
      {
        id: 'quorum-disk-unattended',
        severity: 'error',
        host: home,
        title: `${node} cannot give up the quorum disk of ${home}: VMs of ${home} that are down stay down.`,
        cause: reason,
        remedy: `Check the storage of that disk. If ${node} hangs in a shutdown, switch it off.`,
      },
    ];
  });
}

/** Lost hosts that are not fenced, if this host is the one to speak for them. Pure. */
export function unfencedHosts(state: EngineState, self: string, now: number): Finding[] {
  if (!state.quorate || workingHosts(state, now)[0] !== self) return [];
  return state.members
    .filter(({ online, pacemaker }) => !online && pacemaker?.state === 'unclean')
    .map(({ name }) => ({
      id: 'member-unclean',
      severity: 'error',
      host: name,
      title: `${name} is still not fenced: its VMs stay down.`,
      remedy: `Check the fencing. If you are sure that ${name} is off, confirm it.`,
    }));
}

/** The members that run Pacemaker and an agent. The first speaks for all. Pure. */
export function workingHosts(state: EngineState, now: number): string[] {
  const agentless = withoutAgent(state, now);
  return state.members
    .filter(({ name, online, pacemaker }) => online && pacemaker?.state === 'online' && !agentless.has(name))
    .map(({ name }) => name);
}
