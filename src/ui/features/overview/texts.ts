import type { Fencing, WatchdogTest } from '../../../contract/cluster/clusterState.ts';
import { count } from '../../../util/words.ts';
import { shortenMiddle } from '../../components/format.ts';
import type { HeartbeatPlace } from '../../store/selectors/otherHeartbeats.ts';
import type { QuorumDiskRow } from '../../store/selectors/quorumDisks.ts';

const methods: Record<Fencing['method'], string> = {
  'sbd-disk': 'SBD with a poison-pill disk',
  'sbd-watchdog': 'SBD without a disk (watchdog)',
  agent: 'Fence agent',
  none: 'none',
};

const fencingOutcomes: Record<Fencing['history'][number]['outcome'], string> = {
  success: 'succeeded',
  failed: 'failed',
  pending: 'in progress',
};

const flaws: Record<QuorumDiskRow['flaws'][number]['state'], string> = {
  tampered: 'tampered with',
  unreadable: 'unreadable',
  stale: 'out of date',
  orphan: 'without a VM',
};

/** The strip at the top. */
const facts = {
  title: 'At a glance',
  quorum: 'Quorum',
  notRunning: 'Not running',
  quorate: 'Quorate',
  noQuorum: 'No quorum',
  votes: (total: number, expected: number, needed: number) =>
    `${total} of ${expected} votes, ${needed} needed`,
  votesUnknown: 'votes unknown',
  witness: (votes: boolean) => (votes ? ', with the witness' : ', none from the witness'),
  hosts: 'Hosts',
  online: (online: number, all: number) => `${online} of ${all} online`,
  allConnected: 'all connected to Minime',
  connected: (connected: number, all: number) => `${connected} of ${all} connected to Minime`,
  links: 'Heartbeat links',
  linksUnknown: 'Unknown',
  linksUp: (up: number, all: number) => `${up} of ${all} up`,
  onLinks: (links: number) => `on ${count(links, 'link')}`,
  linksTo: (hosts: readonly string[]) =>
    `links to ${hosts.map((host) => shortenMiddle(host, 20)).join(', ')} down`,
  degraded: (links: readonly number[]) => `${links.map((link) => `link ${link}`).join(', ')} degraded`,
  disks: 'Quorum disks',
  noDisks: 'None',
  disksHome: (home: number, all: number) => `${home} of ${all} at home`,
  definitionsCurrent: 'definitions current',
  definitionsFlawed: (flawed: number) => `${count(flawed, 'definition')} not current`,
  vms: 'Virtual machines',
  running: (vms: number) => `${vms} running`,
  paused: (vms: number) => `${vms} paused`,
  down: (vms: number) => `${vms} down`,
  waiting: (vms: number) => `${vms} waiting to restart`,
  /** The list of VMs also counts those that are off. */
  unprotected: (vms: number) => `${vms} running unprotected`,
  byRule: (vms: number) => `${vms} excluded from failover`,
  onlyOutdated: (vms: number) => `${vms} with only an outdated copy`,
  untried: (vms: number) => `${vms} not tried elsewhere yet`,
  unknown: (vms: number) => `${vms} unknown`,
  defined: (vms: number) => `${count(vms, 'VM')} defined`,
  backups: 'Backups',
  vmwareHosts: (online: number, all: number) => `VMware: ${online} of ${all}`,
  nextBackup: 'Next backup',
  due: 'due now',
  within: (span: string) => `in ${span}`,
  freeIn: (repository: string) => `Free in ${repository}`,
  unreported: 'None reported yet',
  noBackups: 'None',
  setUpBackups: 'Set up backups',
  openBackups: 'Backups',
  upToDate: (good: number, all: number) => `${good} of ${all} up to date`,
  restorePoints: 'restore points',
};

const membership = {
  disputed: (cluster: string) =>
    `It is unclear which hosts belong to ${cluster}: Minime changes nothing here`,
  disputedWhy:
    'The problems below say which hosts contradict each other, and what to do. The cluster itself keeps protecting its VMs.',
  unconfirmed: (cluster: string) => `Confirm the hosts of ${cluster} before you change anything here`,
  unconfirmedWhy: 'This console did not deploy them, or one of them has changed. Their own work goes on.',
  review: 'Review hosts…',
  confirmTitle: (cluster: string) => `Are these the hosts of ${cluster}?`,
  confirm: (hosts: number) => `Confirm ${count(hosts, 'host')}`,
  confirmWhy:
    'Minime gives these hosts its keys and trusts what they report. Confirm only machines that you know. From then on, Minime changes nothing if one of them is replaced.',
  host: (name: string, address: string) => `${name} (${address})`,
  machineId: 'Machine ID',
  hostKey: 'SSH host key',
  hostKeyUnknown: 'unknown',
  clusterKey: 'Signing key',
  notChecked: 'Not checked: no other host could do it',
  proven: (by: string) => `Confirmed by ${by}`,
  notProven: (by: string) => `Not confirmed by ${by}`,
};

const problems = {
  title: 'What is wrong right now',
  errors: (errors: number) => count(errors, 'error'),
  warnings: (warnings: number) => count(warnings, 'warning'),
  more: (problems: number) => `Show ${problems} more`,
  fewer: 'Show fewer',
  none: 'No problems. All hosts, links, quorum disks and VM definitions are healthy.',
  noneBeside: 'No other problems.',
  noneNew: 'No new problems. Admins know of these:',
  unknown: 'Minime is not connected to any host here, so the state is unknown.',
  ifLost: 'If all is lost, add a new host and restore the VMs there',
  openHost: 'Open host',
};

const hosts = {
  title: 'Hosts',
  table: (cluster: string) => `Hosts of ${cluster}`,
};

/** What the failure of a host would mean. */
const readiness = {
  title: 'If a host failed now',
  calculating: 'Calculating…',
  notConnected: 'No host is connected, so the outcome cannot be calculated.',
  updated: 'updated',
  vmsUnknown: 'its running VMs are not known',
  why: 'Why',
  hideWhy: 'Hide why',
  whyOf: (host: string) => `Show why VMs would stay down if ${host} failed`,
  hideWhyOf: (host: string) => `Hide why VMs would stay down if ${host} failed`,
  noVms: 'no running VMs',
  nothing: 'nothing would be restarted',
  nothingOnEsxi: 'nothing would restart on VMware',
  onKvm: (names: string) => `${names} would start on KVM, without the last writes`,
  silent: 'it does not answer',
  stopPlanned: 'a stop is planned, so nothing would be restarted',
  restarted: (vms: number) => `${count(vms, 'VM')} would restart`,
  down: (down: number, all: number, names: string) =>
    `${down} of ${count(all, 'VM')} would stay down: ${names}`,
  names: (names: readonly string[], more: number) =>
    `${names.join(', ')}${more === 0 ? '' : ` and ${more} more`}`,
  byRule: (vms: number) => `(${vms} left down by rule)`,
  undecided: (vms: number, steps: number) =>
    `the planner found no answer for ${vms} of them within ${steps} steps`,
  unproved: (names: string) => `${names} may stay down`,
  overCpu: (vms: number, why: string) => `${vms} of them ${why}`,
  moreOverCpu: (hosts: number) => `${count(hosts, 'more host')} as well`,
};

const quorumDisks = {
  title: 'Quorum disks',
  purpose: 'They hold VM definitions and have no vote.',
  none: 'This cluster has no quorum disks. Without them, VMs cannot be restarted when their host fails.',
  table: (cluster: string) => `Quorum disks of ${cluster}`,
  home: 'Home',
  mounted: 'Mounted',
  used: 'Used',
  lastSync: 'Last sync',
  definitions: 'Definitions',
  unknown: 'unknown',
  use: (host: string) => `Use of the quorum disk of ${host}`,
  noDefinitions: 'none stored',
  current: (current: number, all: number) => `${current} of ${all} current`,
  flawed: (number: number, flaw: keyof typeof flaws) => `${number} ${flaws[flaw]}`,
};

/** Where a quorum disk is mounted. */
const placement = {
  unknown: 'unknown',
  lastKnown: (host: string) => `last known on ${host}`,
  failed: 'failed',
  nowhere: 'not mounted',
  offline: (host: string) => `was on ${host}, which is offline`,
  on: (host: string) => `on ${host}`,
  onReadOnly: (host: string) => `on ${host}, read-only`,
  home: 'at home',
  homeReadOnly: 'at home, read-only',
};

const storage = {
  title: 'VM storage',
  table: (cluster: string) => `VM storage of ${cluster}`,
  folder: 'Folder',
  hosts: 'Hosts',
  used: 'Used',
  free: 'Free',
  noAnswer: 'no answer',
  unknown: 'unknown',
  use: (folder: string) => `Use of ${folder}`,
  freeOf: (free: string, size: string) => `${free} of ${size}`,
};

const heartbeat = {
  title: 'Heartbeat links',
  figures: 'average / worst latency in ms',
  figuresOf: (transport: string) => `${transport}, average / worst latency in ms`,
  matrix: 'Heartbeat links, host by host',
  caption:
    'What each host in a row reports about its links to the host in a column: connected or not, latency',
  corner: 'from \\ to',
  notReported: 'has not reported its links',
  itself: 'itself',
  connected: 'connected',
  down: 'down',
  noReading: 'no reading',
  reading: (link: number, state: string) => `link ${link} ${state}`,
  lastReading: (link: number, state: string) => `link ${link} last known ${state}`,
  up: (link: number, up: number, all: number) =>
    all === 0 ? `Link ${link}: unknown` : `Link ${link}: ${up} of ${all} connections up`,
  other: ({ via, name, beating, silent, unknown }: HeartbeatPlace) =>
    [
      `${via === 'storage' ? 'Storage' : 'Serial cable'} ${name}: ${beating.length} of ${beating.length + silent.length + unknown.length} hosts heard`,
      ...(silent.length === 0 ? [] : [`not heard: ${silent.join(', ')}`]),
      ...(unknown.length === 0 ? [] : [`unknown: ${unknown.join(', ')}`]),
    ].join('; '),
  average: (latency: string) => `${latency} on average`,
  worst: (latency: string) => `${latency} at worst`,
  pairsDown: (pairs: readonly { from: string; to: string }[], more: number) =>
    `down: ${pairs.map(({ from, to }) => `${from} → ${to}`).join(', ')}${more === 0 ? '' : ` and ${more} more`}`,
};

const fencing = {
  title: 'Fencing',
  method: 'Method',
  methods,
  switchedOff: (method: string) => `${method} (switched off)`,
  agents: 'Agents',
  watchdog: 'Watchdog',
  noWatchdog: 'none',
  watchdogTimeout: (device: string, seconds: number) => `${device}, ${seconds} s`,
  watchdogTests: 'Watchdog tests',
  watchdogTest: (host: string, test: WatchdogTest | undefined) => {
    if (test === undefined) return `${host}: not tested`;
    const seconds = `${test.seconds.toFixed(1)} s`;
    return test.outcome === 'passed'
      ? `${host}: reset after ${seconds}`
      : `${host}: failed, still ran after ${seconds}`;
  },
  unreadable: 'cannot be read',
  slots: (disk: string) => `Slots of ${disk}`,
  history: 'Fencing history',
  neverFenced:
    'No host has been fenced since the cluster engine was started. The History also has earlier fencings.',
  event: (host: string, action: string, outcome: keyof typeof fencingOutcomes) =>
    `${host} ${action}: ${fencingOutcomes[outcome]}`,
  by: (client: string) => `by ${client}`,
  earlier: (events: number) => `${events} earlier`,
};

export const texts = {
  facts,
  membership,
  problems,
  hosts,
  readiness,
  quorumDisks,
  placement,
  storage,
  heartbeat,
  fencing,
};
