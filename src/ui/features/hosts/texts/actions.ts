import type { FailoverSection } from '../../../../contract/host-api/hostState.ts';
import { count, firstOf } from '../../../../util/words.ts';

/** The menu of a host, and the dialogs that it opens. */
export const actions = {
  menu: 'Host',
  menuOf: (host: string) => `Actions for ${host}`,
  connect: 'Connect now',
  disconnect: 'Disconnect',
  sync: 'Sync now',
  reboot: 'Reboot',
  shutDown: 'Shut down',
  removeFromCluster: 'Remove from cluster',
  removeFromConsole: 'Remove from console',
  removeTitle: (host: string) => `Remove ${host} from this console?`,
  removed:
    'Minime disconnects, and forgets its address and remembered secrets. Nothing is changed on the host.',
  staysInCluster: 'It stays in its cluster. To take it out of the cluster, use “Remove from cluster”.',
  /** VMs that no other host can run. */
  stuck: (vms: readonly string[]) => `${count(vms.length, 'VM')} cannot be migrated: ${vms.join(', ')}.`,
};

export const maintenance = {
  label: 'maintenance',
  since: (moment: string) => `Has accepted no new VMs since ${moment}`,
  enter: 'Enter maintenance',
  enterTitle: (host: string) => `Take ${host} out of service?`,
  entering: (host: string, vms: number) =>
    vms === 0
      ? `${host} will accept no new VMs. No VMs run on it.`
      : `${host} will accept no new VMs. It has ${count(vms, 'running VM')}. Each one that can move is migrated to another host live, without downtime.`,
  stuckStay: (host: string, vms: number) =>
    vms === 1
      ? `It keeps running on ${host}. Shut it down before you switch ${host} off.`
      : `They keep running on ${host}. Shut them down before you switch ${host} off.`,
  exposed: (host: string, vms: readonly string[]) =>
    `A VM whose replica is on ${host} is unprotected until the maintenance ends. That applies to ${firstOf(vms, 10)}.`,
  noFailover: 'No failover starts VMs on it until it leaves maintenance.',
  leave: 'Leave maintenance',
  leaveTitle: (host: string) => `Put ${host} back into service?`,
  leaving: (host: string) => `${host} accepts VMs again, in failovers and migrations.`,
  noneAway: 'None of its VMs run elsewhere.',
  /** `vms` is undefined if it is not known. */
  bringHome: (vms: number | undefined) =>
    vms === undefined
      ? 'Move its VMs home'
      : `Move its VMs home (${count(vms, 'VM runs', 'VMs run')} elsewhere)`,
  bringHomeHint: 'They are migrated live, one at a time.',
};

export const power = {
  reboot: {
    title: (host: string) => `Reboot ${host}?`,
    action: (host: string) => `Reboot ${host}`,
    then: (host: string) =>
      `${host} reboots, then leaves maintenance. Its VMs are migrated back as far as it has room.`,
    thenAlone:
      'The host reboots, and Minime starts them again. If you close Minime meanwhile, only VMs with autostart start.',
    withVms: 'Reboot even if VMs are still running on it',
  },
  'shut-down': {
    title: (host: string) => `Shut down ${host}?`,
    action: (host: string) => `Shut down ${host}`,
    then: (host: string) =>
      `${host} shuts down and is switched off. It stays in maintenance until you switch it on and leave maintenance.`,
    thenAlone: 'The host is switched off. At its next boot, only VMs with autostart start.',
    withVms: 'Shut down even if VMs are still running on it',
  },
  maintenance: (host: string) => `${host} goes into maintenance, so that no failover starts a VM on it.`,
  migration: (vms: number) =>
    vms === 0
      ? 'No VM runs on it, so nothing is migrated.'
      : `It has ${count(vms, 'running VM')}. Each one that can move is migrated to another host live.`,
  stopping: (vms: number) =>
    `Minime shuts down ${count(vms, 'running VM')}. While the host is down, it backs up and watches nothing.`,
  stuck: (vms: readonly string[]) =>
    `Paused, suspended or transient, so not started again: ${vms.join(', ')}. Resume them, or tick the box.`,
  workstation: (vms: string[]) => `First shut down its VMs in Workstation yourself: ${vms.join(', ')}.`,
  forcedHint: 'A guest that ignores its shutdown then loses what it has not written to its disks.',
  withVmsHint:
    'They shut down with the host, and start again on another one or when it is back. Otherwise the host stays up.',
  absent: (hosts: readonly string[]) =>
    `${hosts.join(', ')} ${hosts.length === 1 ? 'is' : 'are'} offline already.`,
  witnessLost: (address: string) => `The witness ${address} does not vote.`,
  lastVote: (host: string) =>
    `Without ${host} as well, the cluster has no quorum. Until a host is back, no VM starts or restarts, and no setting can be changed.`,
  quorum: (host: string) =>
    `Without ${host} as well, the cluster may lose quorum. Then no VM restarts if another host fails.`,
};

type Moves = NonNullable<FailoverSection['moves']>;

/** VMs that migrate from one host to another. */
export const moves = {
  underWay: {
    maintenance: 'Moving VMs off for maintenance',
    failback: 'Moving VMs home',
    shutdown: 'Moving VMs off before shutdown',
    migration: 'Migrating VMs',
  } satisfies Record<Moves['reason'], string>,
  ended: {
    maintenance: 'Moved off for maintenance',
    failback: 'Moved home',
    shutdown: 'Moved off before shutdown',
    migration: 'Migrated',
  } satisfies Record<Moves['reason'], string>,
  stopping: (title: string) => `${title} (stopping)`,
  moved: (moved: number, all: number) => `${moved} of ${all} moved`,
  failed: (vms: number) => `${vms} failed`,
  stay: (vms: number) => `${vms} ${vms === 1 ? 'stays' : 'stay'}`,
  stoppedManually: 'stopped manually',
  states: {
    waiting: 'waiting',
    moving: 'moving',
    moved: 'moved',
    failed: 'failed, still runs where it was',
    stays: 'stays where it is',
  } satisfies Record<Moves['vms'][number]['state'], string>,
  notMoved: 'not moved',
  endedAt: 'ended',
  stop: 'Stop moving',
  columns: { vm: 'VM', to: 'To', state: 'State' },
  moveOf: (vm: string) => `Move of ${vm}`,
};

/** VMs of a host that run on another one. */
export const away = {
  title: 'Its VMs that run elsewhere',
  list: 'VMs that run elsewhere',
  table: (host: string) => `VMs of ${host} that run elsewhere`,
  moveHome: (vms: number) => `Move ${count(vms, 'VM')} home`,
  hint: 'VMs are migrated live, one at a time, without downtime.',
  chooseAll: 'Select all',
  choose: (vm: string) => `Select ${vm}`,
  columns: { vm: 'VM', on: 'Runs on', since: 'Since' },
  notConnected: (host: string) => `They cannot be moved home while the console is not connected to ${host}.`,
  inMaintenance: (host: string) => `They can be moved home once ${host} has left maintenance.`,
  othersMove: 'Other VMs are being moved. Wait until that has finished.',
};
