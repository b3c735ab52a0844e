import type { FailoverVm, StartAttempt } from '../../../../contract/cluster/failover.ts';
import { lossInWords } from '../../../../contract/vm/replicas.ts';

export type StepId =
  'seen' | 'detected' | 'fenced' | 'mounted' | 'begun' | 'planned' | 'first' | 'last' | 'ended';

const outcomes: Record<FailoverVm['outcome'], string> = {
  pending: 'waiting',
  running: 'running',
  'running-elsewhere': 'was already running',
  'stays-down': 'stays down',
  'not-wanted': 'was off before',
  refused: 'refused',
};

const attempts: Record<NonNullable<StartAttempt['outcome']> | 'under-way', string> = {
  running: 'succeeded',
  failed: 'failed',
  hung: 'hung and was abandoned',
  unknown: 'result unknown',
  'under-way': 'in progress',
};

const steps: Record<StepId, string> = {
  seen: 'Last sign of life',
  detected: 'Loss detected',
  fenced: 'Fenced',
  mounted: 'Disk mounted',
  begun: 'Failover started',
  planned: 'Planned',
  first: 'First VM running',
  last: 'Last VM running',
  ended: 'Ended',
};

const timeline = {
  title: 'Timeline',
  legend: 'each bar is the time since the previous step',
  steps,
  rejoinBegun: 'Started',
  clocksDiffer: 'before the previous step, because the hosts’ clocks differ',
  notYet: 'not yet',
  notRecorded: 'not recorded',
  noVmStarted: 'no VM was started',
};

/** The strip with the result. */
const facts = {
  title: 'Result',
  running: 'Running',
  runningOf: (running: number, all: number) => `${running} of ${all}`,
  pending: (vms: number) => `${vms} pending`,
  notRecorded: (vms: number) => `${vms} not recorded`,
  lost: 'Not running',
  lostNone: 'none',
  lostHow: (down: number, refused: number) => `${down} down, ${refused} refused`,
  took: 'Took',
  total: 'Total time',
  soFar: (duration: string) => `${duration} so far`,
  durationUnknown: 'not recorded',
  handledBy: 'Handled by',
  owners: (hosts: readonly string[]) => hosts.join(', then '),
  earlierFailed: 'the earlier hosts failed too',
  fencing: 'Fencing',
  fencingUnknown: 'not recorded',
};

const vms = {
  title: 'Virtual machines',
  table: 'Virtual machines of this failover',
  notKnown: 'The affected VMs are not known yet.',
  none: 'No VM ran on this host when it failed.',
  legend: 'in restart order; bars show the start attempts',
  expand: 'Expand all',
  collapse: 'Collapse all',
  details: 'Details',
  position: '#',
  vm: 'VM',
  tier: 'Tier',
  planned: 'Planned',
  runsOn: 'Runs on',
  notAsPlanned: 'not as planned',
  lost: (s: number, isBackup?: true) =>
    `from its ${isBackup ? 'backup' : 'replica'}: lost up to ${lossInWords(s)}`,
  outcome: 'Outcome',
  after: 'Running after',
  starts: 'Starts',
  startsScale: (duration: string) => `Starts, 0 to ${duration}`,
  noStarts: 'none',
  startedLater: 'started after the failover had ended',
  attempt: (host: string, outcome: string) => `${host}: ${outcome}`,
  startingOn: (host: string) => `starting on ${host}`,
  notRecorded: 'not recorded',
  retried: 'down, will be retried',
};

/** Why a VM is where it is. */
const reasons = {
  attempts: 'Attempts',
  noAttempts: 'none',
  on: (host: string, outcome: string) => `on ${host}: ${outcome}`,
  onAfter: (host: string, outcome: string, duration: string) => `on ${host}: ${outcome} after ${duration}`,
  notRecorded: 'result not recorded',
  nextAttempt: 'Next attempt',
  nextAttemptAt: (time: string) => `at ${time}, or sooner if another host joins`,
  plan: 'Plan',
  notPlanned: 'It was not part of the plan.',
  start: (host: string, position: number) => `Start on ${host}, as number ${position}.`,
  startOver: (host: string, position: number, over: string) =>
    `Start on ${host}, as number ${position}, ${over}.`,
  definition: 'Definition',
  handedOver: (host: string) => `On the quorum disk of ${host}, and no longer on that of its former host.`,
  notHandedOver: (host: string) =>
    `Still on the quorum disk of its former host: ${host} has not saved it yet.`,
};

const drill = {
  title: 'Fire drill',
  inProgress: 'In progress',
  asExpected: 'Every VM ended up as in the dry run',
  differs: (vms: number) => `${vms} ended up differently than in the dry run`,
  startedBy: (admin: string) => `Started by ${admin}.`,
  difference: (vm: string, expected: string, happened: string) =>
    `${vm}: expected ${expected}, actually ${happened}`,
  down: 'down',
  on: (host: string) => `on ${host}`,
};

const exports = {
  title: 'Export',
  report: 'Report (Markdown)',
  reportUse: 'To read, and for tickets',
  csv: 'Table (CSV)',
  csvUse: 'One line per VM',
  json: 'Record (JSON)',
  jsonUse: 'Everything, for programs',
};

/** The record as a document. */
const report = {
  head: (kind: string, cluster: string, id: string) => `${kind} Cluster ${cluster}, record ${id}.`,
  result: (counts: string, duration: string) => `Result: ${counts}, after ${duration}.`,
  resultSoFar: (counts: string) => `Result: ${counts}; it has not ended.`,
  handledBy: (owners: readonly string[]) => `Handled by: ${owners.join(', then ')}.`,
  owner: (host: string, from: string) => `${host} (from ${from})`,
  timeline: 'Timeline (UTC)',
  timelineColumns: ['step', 'at', 'after'],
  vmColumns: ['VM', 'tier', 'planned', 'runs on', 'outcome', 'after', 'tries'],
  why: 'Why',
  attempt: (time: string, host: string, outcome: string) => `${time} on ${host}: ${outcome}`,
  attemptBecause: (attempt: string, reason: string) => `${attempt} (${reason})`,
};

export const texts = {
  failover: 'Failover',
  tryAgain: 'Try again',
  fetching: 'Fetching the record',
  notFinished: 'This failover has not finished',
  notFinishedEsxi:
    'No connected host is working on it. The next host that looks after the VMware hosts finishes it.',
  notFinishedWhy: 'No connected host is working on it. The next host that gets the quorum disk finishes it.',
  findings: 'Problems during the failover',
  outcomes,
  attempts,
  timeline,
  facts,
  vms,
  reasons,
  drill,
  exports,
  report,
};
