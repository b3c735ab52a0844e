import { causeText } from '../../../../contract/cluster/failover.ts';
import { type Heard, placeText } from '../../../../contract/cluster/heartbeats.ts';
import { hasLostDisk } from '../../../../contract/cluster/lostDisk.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { RoundVm } from './roundVm.ts';

/*
 * This file has the texts of the problems that a failover or rejoin reports, one function per problem. A
 * *home* is a host whose VMs the failover or rejoin starts.
 */

export const waitingForFencing = (home: string): Finding => ({
  id: 'failover-waits-for-fencing',
  severity: 'error',
  host: home,
  title: `The failover of ${home} is waiting: ${home} is not responding, and was not fenced.`,
  cause: 'Its VMs may still be running there. Started elsewhere as well, they would destroy their disks.',
  remedy: `Check the fencing. If you are sure that ${home} is off, confirm it.`,
});

/**
 * Reports a host that has left the cluster, but is not confirmed to run nothing. `running` is the number of
 * VMs that the host says it runs, or undefined if it does not answer.
 */
export const waitingForConfirmation = (home: string, running?: number): Finding =>
  running === undefined ? leftAndSilent(home) : leftButAnswers(home, running);

const startEngine = 'systemctl start corosync pacemaker';

const leftAndSilent = (home: string): Finding => ({
  id: 'failover-waits-for-word',
  severity: 'error',
  host: home,
  title: `${home} has left the cluster without a shutdown or a failure, and does not answer. Its VMs are not restarted elsewhere.`,
  cause: 'Its VMs may still be running there. Started elsewhere as well, they would destroy their disks.',
  remedy: `Start its cluster engine: ${startEngine}. If ${home} is off, confirm that it is off.`,
  command: startEngine,
});

const leftButAnswers = (home: string, running: number): Finding => ({
  id: 'failover-host-runs-on',
  severity: 'error',
  host: home,
  title: `${home} has left the cluster but still answers and runs ${vmsText(running)}.`,
  cause: 'Its cluster engine has stopped. While it is stopped, the VMs there are not protected by failover.',
  remedy: `Start its cluster engine: ${startEngine}.`,
  command: startEngine,
});

/** Reports a host that answers, and whose engine a pause keeps from starting. */
export const leftInPause = (home: string, running: number): Finding => ({
  ...leftButAnswers(home, running),
  cause:
    'High availability is paused there. Until it is resumed, the VMs there are not protected by failover.',
  remedy: 'Resume it on the Overview, or with "vmcl ha resume".',
  command: 'vmcl ha resume',
});

const vmsText = (count = 0): string => (count === 1 ? '1 VM' : `${count} VMs`);

export const cutOffButAlive = (home: string, heard: Heard): Finding => ({
  id: 'failover-host-alive',
  severity: 'error',
  host: home,
  title: `${home} is cut off from the network, but alive.`,
  cause: `By its heartbeat ${placeText(heard)}, it runs ${vmsText(heard.last?.vms)}. None of its VMs starts elsewhere, whatever the fencing reports.`,
  remedy: `Repair its network, and start its cluster engine if that has stopped. Or switch ${home} off, and confirm that it is off.`,
});

/** Reports a host that is said to be fenced, but whose heartbeat does not confirm the fencing. */
export const fencingUnproved = (home: string, heard: Heard): Finding => ({
  id: 'failover-fencing-unproved',
  severity: 'error',
  host: home,
  title: `${home} is reported as fenced, but may still run its VMs. They are not restarted elsewhere.`,
  cause:
    heard.state === 'unreadable'
      ? [`Its heartbeat ${placeText(heard)} cannot be read.`, heard.cause].filter(Boolean).join(' ')
      : `By its last heartbeat ${placeText(heard)}, SBD had stopped there, so fencing cannot have reset it. It may only be cut off.`,
  remedy: `Make sure that ${home} is off, then confirm that on the Overview, or with vmcl confirm-off ${home}.`,
});

export const waitingForDisk = (home: string): Finding => ({
  id: 'failover-waits-for-disk',
  severity: 'error',
  host: home,
  title: `The failover of ${home} is waiting: its quorum disk holds an old state.`,
  cause:
    'The cluster knows of a newer one. A snapshot of the storage was restored, or someone put old data back. VMs that have moved or were removed since could be started from it.',
  remedy: `Start ${home}: it uses its own VM definitions. If ${home} cannot start and the old state is right, run "vmcl disk accept ${home}" on the host that has the disk mounted.`,
  command: `vmcl disk accept ${home}`,
});

export const waitingForOthers = (home: string, others: readonly string[]): Finding => ({
  id: 'rejoin-waits-for-hosts',
  severity: 'error',
  host: home,
  title: `The VMs of ${home} are waiting for ${others.join(', ')}.`,
  cause: `The quorum disk of ${home} holds an old state, so only the other hosts can say which of its VMs they have.`,
  remedy: `Start ${others.join(', ')}, or confirm as fenced what is off.`,
});

export const homeIsAlive = (home: string): Finding => ({
  id: 'failover-home-alive',
  severity: 'warning',
  host: home,
  title: `The quorum disk of ${home} is on this host although ${home} is up.`,
  cause: 'Its VMs run there. Changes to them are not saved until the disk is back on that host.',
  remedy: `Find out why the quorum disk could not stay on ${home}.`,
});

export const homeIsSilent = (home: string): Finding => ({
  id: 'failover-home-silent',
  severity: 'error',
  host: home,
  title: `${home} is a member of the cluster, but does not report which VMs run there.`,
  cause: `Its quorum disk is on another host, which would start VMs of ${home} that are down. They could run twice.`,
  remedy: `Look at minime-dispatch.service and libvirt on ${home}.`,
});

export const leftByPolicy = (home: string): Finding => ({
  id: 'failover-left-by-policy',
  severity: 'info',
  host: home,
  title: `${home} was shut down cleanly. By the policy, its VMs stay down until it is back.`,
});

export const waitingForSite = (home: string, minutes: number): Finding => ({
  id: 'failover-waits-for-site',
  severity: 'error',
  host: home,
  title: `${home} is not back after the stop of the site: its VMs wait for it.`,
  cause: `They start on other hosts after ${minutes} minutes.`,
  remedy: `Switch ${home} on. If it stays off, confirm that on the Overview, or with vmcl confirm-off ${home}.`,
});

export const waitingForOwner = (owner: string): Finding => ({
  id: 'failover-waits-for-owner',
  severity: 'info',
  host: owner,
  title: `Waiting until the failover that ${owner} carries out has started its VMs.`,
});

export const waitingForRejoin = (host: string): Finding => ({
  id: 'failover-waits-for-rejoin',
  severity: 'info',
  host,
  title: `Waiting until ${host} has started its own VMs.`,
});

export const peerSilent = (host: string, why: string): Finding => ({
  id: 'failover-peer-silent',
  severity: 'warning',
  host,
  title: `${host} was not asked to take a VM: ${why}.`,
  remedy: `Look at minime-dispatch.service on ${host}, and at the network between the hosts.`,
});

/** `vms` has the names of the VMs that stay down because they may be running on this member. */
export const silentHostMayRunVms = (host: string, vms: readonly string[]): Finding => ({
  id: 'silent-host-may-run-vms',
  severity: 'error',
  host,
  title: `${vms.length === 1 ? vms[0] : `${vms.length} VMs`} may be running on ${host}, which does not answer.`,
  cause: `${host} is a member of the cluster, but its host program does not answer. ${vms.join(', ')} ${vms.length === 1 ? 'does' : 'do'} not start elsewhere until ${host} answers or is fenced: two copies of a VM would destroy its disks.`,
  remedy: `On ${host}, run: systemctl restart minime-agent minime-dispatch. If that is not possible or does not help, fence ${host} on the Overview, or with "vmcl fence ${host}" on another host. All its VMs then go down, and the protected ones restart elsewhere.`,
});

export const journalRejected = (home: string, line: number, cause: string): Finding => ({
  id: 'journal-tampered',
  severity: 'error',
  host: home,
  subject: `line ${line}`,
  title: `A line of the journal on the quorum disk of ${home} is not trusted.`,
  cause,
  remedy: 'Find out who can write to the shared storage.',
});

export const journalNotWritten = (home: string, cause: string): Finding => ({
  id: 'journal-not-written',
  severity: 'error',
  host: home,
  title: `The journal on the quorum disk of ${home} cannot be written; the failover continues without it.`,
  cause,
  remedy:
    'Look at the storage. If this host dies now, the next one finds out by asking the others what runs.',
});

export const diskUnreadable = (home: string, cause: string): Finding => ({
  id: 'failover-disk-unreadable',
  severity: 'error',
  host: home,
  title: `The quorum disk of ${home} cannot be read: its VMs cannot be started by the failover.`,
  cause,
  remedy: 'Look at the kernel log and the storage. It is tried again.',
});

/** `lostAt` and `lastSync` are Unix milliseconds. `lastSync` is null if there was no sync yet. */
export const definitionsOutdated = (home: string, lostAt: number, lastSync: number | null): Finding => ({
  id: 'definitions-outdated',
  severity: 'warning',
  host: home,
  title:
    lastSync === null
      ? `Some VM definitions of ${home} have never been saved.`
      : `The definitions of the VMs of ${home} were last saved ${Math.round((lostAt - lastSync) / 60_000)} minutes before it failed.`,
  cause: 'Other hosts do not know what was changed on these VMs since then: they start as they were.',
  remedy: 'Compare disks, network and memory of VMs that were changed in that time.',
});

export const notHandedOver = (vm: string, home: string, to: string, cause: string): Finding => ({
  id: 'definition-not-handed-over',
  severity: 'warning',
  host: to,
  subject: vm,
  title: `The definition of ${vm} could not be handed over from ${home} to ${to} yet.`,
  cause,
  remedy: `It stays on the quorum disk of ${home}, and it is tried again; nothing is lost.`,
});

const howToDecide = (vm: string): string =>
  `Then start it or leave it off, on the Overview or with "vmcl try-again ${vm}" or "vmcl leave-off ${vm}" on any host.`;

type Named = Pick<RoundVm, 'uuid' | 'name'>;

export const vmBringsHostsDown = ({ uuid, name: vm }: Named, hosts: readonly string[]): Finding => ({
  id: 'vm-brings-hosts-down',
  severity: 'error',
  subject: vm,
  down: [{ uuid, name: vm }],
  title: `${vm} is no longer started: ${[...new Set(hosts)].join(' and ')} failed just after starting it.`,
  cause:
    'A device passed through to it, or a fault of the hypervisor, may bring down every host that starts it.',
  remedy: `Find out why these hosts failed. ${howToDecide(vm)}`,
});

export const vmCrashesRepeatedly = ({ uuid, name: vm }: Named, times: number): Finding => ({
  id: 'vm-ends-again',
  severity: 'error',
  subject: vm,
  down: [{ uuid, name: vm }],
  title: `${vm} is no longer restarted: it crashed ${times === 1 ? 'once' : `${times} times`} within an hour.`,
  cause: `QEMU crashed or was killed, or its guest hung. /var/log/libvirt/qemu/${vm}.log on its host may say why.`,
  remedy: `Fix the cause first. ${howToDecide(vm)}`,
});

/**
 * Returns one finding per home about its VMs that are down for now. `unixOffset` is what to add to a
 * monotonic time to get Unix milliseconds.
 */
export function vmsDown(vms: readonly RoundVm[], unixOffset: number): Finding[] {
  // A VM that is on several quorum disks counts for the first of them.
  const firstHomes = new Set(vms.map(({ homes }) => homes[0]));
  return [...firstHomes].map((home) => {
    const ofHome = vms.filter(({ homes }) => homes[0] === home);
    const nextTry = Math.min(...ofHome.map(({ retry }) => retry?.at ?? Number.POSITIVE_INFINITY));
    const down = ofHome.map(({ uuid, name, attempts, reasons, why }) => ({
      uuid,
      name,
      reason: causeText({ reasons, why }),
      ...(hasLostDisk(attempts) ? { isLost: true as const } : {}),
    }));
    return {
      id: 'vms-stay-down',
      severity: 'error',
      host: home,
      down,
      title: `${vmsText(ofHome.length)} of ${home} could not be started.`,
      cause: down.map(({ name, reason }) => `${name}: ${reason}`).join('\n'),
      remedy: `Next try at ${new Date(nextTry + unixOffset).toISOString().slice(11, 19)} UTC, or sooner if another host joins.`,
    };
  });
}
