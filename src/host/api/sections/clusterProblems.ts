import { backupDiskIdPrefix } from '../../../contract/backups/backupDisk.ts';
import { goingOnWithoutPartner, returnOneByOne } from '../../../contract/cluster/lastVote.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { FindingId } from '../../../contract/findingIds.ts';
import { listed } from '../../../contract/listed.ts';
import {
  type EngineState,
  type EngineTrouble,
  pacemakerAnswers,
  type ResourceFailure,
} from '../../ports/clusterEngine.ts';
import { judgeFencing } from './fencingProblems.ts';

/** What is wrong with the cluster right now, as this host sees it. Pure. */
export function clusterProblems(state: EngineState, self: string): Finding[] {
  if (state.engine === 'none' || state.alone) return [];
  return [
    ...state.trouble.map((trouble) => judgeTrouble(trouble, self)),
    ...(state.engine === 'stopped' ? [engineStopped(self)] : []),
    ...(state.engine === 'running' ? judgeRunning(state, self) : []),
  ];
}

function judgeRunning(state: EngineState, self: string): Finding[] {
  return [
    ...(state.quorate ? [] : [notQuorate(state)]),
    ...(pacemakerAnswers(state) ? [] : [pacemakerStopped(self)]),
    ...judgeCount(state),
    ...judgeMembers(state, self),
    ...judgeLinks(state, self),
    ...judgeFencing(state, self),
    ...state.failures.map(failedAction),
    ...judgePlacements(state),
    ...judgeVirtualIps(state),
    ...judgeBackupDisks(state),
  ];
}

const causes: Record<
  EngineTrouble['part'],
  { id: FindingId; title: string; remedy: string; command?: string }
> = {
  'corosync.conf': {
    id: 'corosync-conf-unparsable',
    title: 'corosync.conf on this host cannot be understood.',
    remedy: 'Correct the line, or deploy again. A running Corosync keeps using what it read before.',
  },
  corosync: {
    id: 'corosync-no-answer',
    title: 'Corosync is not responding correctly.',
    remedy: 'Look at its log.',
    command: 'journalctl -u corosync',
  },
  pacemaker: {
    id: 'pacemaker-no-answer',
    title: 'Pacemaker is not responding correctly.',
    remedy: 'Look at its log.',
    command: 'journalctl -u pacemaker',
  },
  sbd: {
    id: 'sbd-no-answer',
    title: 'SBD is not responding correctly.',
    remedy: 'Look at its log.',
    command: 'journalctl -u sbd',
  },
};

function judgeTrouble({ part, message }: EngineTrouble, host: string): Finding {
  const { id, ...words } = causes[part];
  return { id, severity: 'error', host, cause: message, ...words };
}

const engineStopped = (host: string): Finding => ({
  id: 'engine-stopped',
  severity: 'error',
  host,
  title: 'The cluster engine is not running on this host.',
  cause: 'Corosync is configured but does not answer.',
  remedy: 'Start it: systemctl start pacemaker. See journalctl -u corosync for the reason.',
  command: 'systemctl start pacemaker',
});

const pacemakerStopped = (host: string): Finding => ({
  id: 'pacemaker-stopped',
  severity: 'error',
  host,
  title: `Pacemaker does not answer on ${host}: this host starts no VMs.`,
  cause: 'It is still starting, was stopped, or waits for SBD, which needs its disk and its watchdog.',
  remedy: 'See systemctl status sbd pacemaker.',
  command: 'systemctl start pacemaker',
});

function notQuorate({ votes, waitsFor }: EngineState): Finding {
  if (waitsFor !== undefined) {
    return {
      id: 'not-quorate',
      severity: 'error',
      title: `No VM starts: this host waits for ${waitsFor}.`,
      cause: `It has not seen ${waitsFor} since it started. ${waitsFor} could be running the VMs.`,
      remedy: `Switch ${waitsFor} on. If it cannot come back, power it off and confirm that on the Overview, or with vmcl confirm-off ${waitsFor}.`,
    };
  }
  const cause =
    votes === undefined
      ? undefined
      : `${votes.total} of ${votes.expected} votes; ${votes.needed} are needed.`;
  return {
    id: 'not-quorate',
    severity: 'error',
    title: 'This part of the cluster has no quorum, so it starts no VMs.',
    remedy:
      'Bring back hosts or the links to them. If they cannot come back, power them off and confirm that for each: on the Overview, or with vmcl confirm-off.',
    cause,
  };
}

/** Hosts that an admin has confirmed to be off have no vote until they return. */
function judgeCount({ quorate, votes, members }: EngineState): Finding[] {
  const absent = members.filter(({ online }) => !online).map(({ name }) => name);
  if (!quorate || votes === undefined || votes.expected >= members.length || absent.length === 0) return [];
  return [
    {
      id: 'hosts-left-out',
      severity: 'warning',
      title: `The cluster goes on without the votes of ${listed(absent)}.`,
      cause: 'An admin has confirmed that they are off. After a boot, that must be confirmed again.',
      remedy: members.length > 2 ? returnOneByOne : goingOnWithoutPartner,
    },
  ];
}

function judgeMembers({ members, inMaintenance, quorate }: EngineState, self: string): Finding[] {
  return members.flatMap(({ name, online, pacemaker }): Finding[] => {
    if (pacemaker?.state === 'unclean' && !quorate) return name === self ? [] : [unseenWithoutQuorum(name)];
    if (pacemaker?.state === 'unclean') {
      return [
        {
          id: 'member-unclean',
          severity: 'error',
          host: name,
          title: `${name} stopped responding and must be fenced.`,
          cause: online
            ? 'A failed operation on it put its state in doubt.'
            : 'It left the cluster without shutting down.',
          remedy:
            inMaintenance === true
              ? 'End the maintenance mode of Pacemaker, which fences no host until then.'
              : 'Wait for fencing to finish. If it fails, see the fencing history.',
        },
      ];
    }
    if (!online) {
      return [
        {
          id: 'member-offline',
          severity: 'error',
          host: name,
          title: `${name} is not in the cluster.`,
          cause: 'It is off, its cluster engine has stopped, or all links to it are down.',
          remedy: `Start ${name}, or its cluster engine.`,
        },
      ];
    }
    if (pacemaker === undefined || pacemaker.state === 'online') return [];
    return [judgeMode(name, pacemaker.state)];
  });
}

/** Pacemaker fences no host without quorum, and after a boot it calls all hosts unclean, even this one. */
const unseenWithoutQuorum = (host: string): Finding => ({
  id: 'member-unclean',
  severity: 'error',
  host,
  title: `${host} does not respond, and may still run VMs.`,
  cause: 'It cannot be fenced while this part of the cluster has no quorum.',
  remedy: `Switch ${host} on, or repair the links to it.`,
});

function judgeMode(host: string, state: 'offline' | 'pending' | 'standby' | 'maintenance'): Finding {
  const titles = {
    offline: `Pacemaker does not run on ${host}.`,
    pending: `${host} is joining the cluster.`,
    standby: `${host} is in standby: it takes no VMs.`,
    maintenance: `${host} is in maintenance: the cluster leaves it alone.`,
  };
  const severity = state === 'offline' ? 'error' : state === 'pending' ? 'info' : 'warning';
  return { id: `member-${state}`, severity, host, title: titles[state] };
}

/** Skips links to hosts that are offline: those hosts are reported already. */
function judgeLinks({ links, members }: EngineState, self: string): Finding[] {
  const online = new Set(members.filter((member) => member.online).map(({ name }) => name));
  return links.flatMap(({ link, localAddress, peers }) =>
    peers
      .filter(({ peer, connected }) => !connected && online.has(peer))
      .map(({ peer }) => ({
        id: 'link-down',
        severity: 'warning' as const,
        host: self,
        subject: `link ${link}`,
        title: `Heartbeat link ${link} between ${self} and ${peer} is down.`,
        cause: `No answer from ${peer} to ${localAddress} on this link; the other links carry the heartbeat.`,
        remedy: `Check cables, switch and firewall of link ${link} at ${self} and ${peer}.`,
      })),
  );
}

function failedAction({ resource, operation, node, reason }: ResourceFailure): Finding {
  const clearsItself = operation === 'stop' && /^(quorum-disk|vmcl-agent)-/.test(resource);
  return {
    id: 'resource-failed',
    severity: 'error',
    host: node,
    subject: resource,
    title: `${operation} of ${resource} failed on ${node}.`,
    cause: reason,
    ...(clearsItself
      ? { remedy: 'Check the storage. Minime clears this by itself within minutes once the disk answers.' }
      : { remedy: 'Fix the cause, then clear the failure.', command: cleanup(resource) }),
  };
}

const cleanup = (resource: string): string => `crm_resource --cleanup --resource ${resource}`;

/** Skips disks that only wait for quorum, whose lack is reported already. */
function judgePlacements({ quorumDisks, quorate }: EngineState): Finding[] {
  return quorumDisks
    .filter(({ mountedOn, failure }) => quorate || mountedOn !== null || failure !== undefined)
    .filter(({ home, mountedOn, state }) => state !== 'mounted' || mountedOn !== home)
    .map(({ home, mountedOn, state, failure }) => ({
      id: mountedOn === null ? 'quorum-disk-not-mounted' : 'quorum-disk-not-home',
      severity: mountedOn === null ? ('error' as const) : ('warning' as const),
      host: home,
      subject: `quorum-disk-${home}`,
      title:
        mountedOn === null
          ? `The quorum disk of ${home} is not mounted on any host.`
          : `${mountedOn} is holding the quorum disk of ${home}.`,
      cause:
        failure ??
        (mountedOn === null ? `Its resource is ${state}.` : `${home} is down, or could not mount it.`),
      remedy:
        mountedOn === null
          ? 'Look at the failed operations of its resource. A mount that has failed is tried again every two minutes.'
          : `It moves back automatically when ${home} is back in the cluster.`,
    }));
}

/** Skips a stop that failed: it is reported as a failed action. */
function judgeBackupDisks({ backupDisks, quorate }: EngineState): Finding[] {
  if (!quorate) return [];
  return backupDisks
    .filter(({ state }) => state === 'failed' || state === 'stopped')
    .map(({ name, failure }) => ({
      id: 'backup-disk-not-mounted',
      severity: 'error',
      subject: name,
      title: `No host has mounted the backup disk ${name}.`,
      cause: failure ?? 'Its resource is stopped.',
      remedy: 'Check that the hosts see the disk, then clear the failure.',
      command: cleanup(`${backupDiskIdPrefix}${name}`),
    }));
}

/** Skips an IP whose host is being fenced: its location is unknown, and the fencing is reported already. */
function judgeVirtualIps({ virtualIps, quorate }: EngineState): Finding[] {
  if (!quorate) return [];
  return virtualIps.flatMap(({ name, address, on, state, preferredHost, failure }): Finding[] => {
    if (state === 'failed' || state === 'stopped') {
      return [
        {
          id: 'virtual-ip-down',
          severity: 'error',
          subject: name,
          title: `The virtual IP ${name} (${address}) is on no host.`,
          cause: failure ?? 'Its resource is stopped.',
          remedy: 'Check that the hosts have its network, then clear the failure.',
          command: cleanup(`virtual-ip-${name}`),
        },
      ];
    }
    if (on === null || preferredHost === undefined || on === preferredHost) return [];
    return [
      {
        id: 'virtual-ip-away',
        severity: 'info',
        subject: name,
        title: `The virtual IP ${name} is on ${on}, not on ${preferredHost}.`,
        remedy: `It moves back automatically when ${preferredHost} is available.`,
      },
    ];
  });
}
