import { listed } from '../../../contract/listed.ts';
import { count } from '../../../util/words.ts';

export const historyViews = ['all', 'failovers', 'rejoins', 'not-all', 'hosts', 'changes'] as const;

const views: Record<HistoryView, string> = {
  all: 'All',
  failovers: 'Failovers',
  rejoins: 'Restarts on own host',
  'not-all': 'VMs left down',
  hosts: 'Hosts and links',
  changes: 'Admin changes',
};

const table = {
  events: (cluster: string) => `What happened in ${cluster}`,
  failovers: (cluster: string) => `Failovers of ${cluster}`,
  when: 'When',
  what: 'What',
  state: 'State',
  by: 'By',
  running: 'Running',
  ofAll: (vms: number) => `of ${vms}`,
  down: 'Down',
  refused: 'Refused',
  duration: 'Duration',
  durationUnknown: 'unknown',
  took: (counts: string, duration: string) => `${counts}; took ${duration}`,
  reportedBy: (host: string) => `reported by ${host}`,
  details: (lines: number) => `${lines} details`,
};

/** The headings of the exported list. */
const csv = ['time (UTC)', 'what', 'state', 'by', 'details'];

/** State of an event. */
const events = {
  ongoing: 'Ongoing',
  lasted: (duration: string) => `Lasted ${duration}`,
  severities: { info: 'Done', warning: 'Warning', error: 'Error' },
  times: (text: string, times: number) => `${text}, ${count(times, 'time')}`,
};

const failovers = {
  kinds: {
    failover: 'Another host started the VMs of a host that failed.',
    rejoin: 'A host started its own VMs, after a boot or because they had stopped unexpectedly.',
  },
  hosts: (hosts: readonly string[]) => listed(hosts),
  failover: (hosts: string) => `Failover of ${hosts}`,
  drill: (hosts: string) => `Drill: failover of ${hosts}`,
  rejoin: (hosts: string) => `Start of ${hosts}’s own VMs`,
  inProgress: 'In progress',
  notFinished: 'Not finished',
  completed: 'Completed',
  completedDown: (vms: number) => `Completed, ${count(vms, 'VM')} down`,
  noVms: 'no VM to start',
  running: (running: number, all: number) => `${running} of ${count(all, 'VM')} running`,
  down: (vms: number) => (vms === 1 ? '1 stays down' : `${vms} stay down`),
  refused: (vms: number) => `${vms} refused`,
};

/** The texts of a single record are in `record/texts.ts`. */
export const texts = {
  title: (cluster: string) => `History of ${cluster}`,
  file: (cluster: string) => `history-of-${cluster}`,
  filter: 'Filter by host, admin or what happened',
  placeholder: 'Host, admin, what happened',
  show: 'Show',
  view: (view: HistoryView, rows: number) => `${views[view]} (${rows})`,
  pages: 'Pages of the history',
  noMatch: 'No matching events',
  showAll: 'Show all',
  hidden: (rows: number) => (rows === 1 ? '1 other event is hidden.' : `${rows} other events are hidden.`),
  kept: 'Each host keeps its latest 200 recoveries and 300 other events; this list combines those of all connected hosts.',
  none: 'No events yet',
  noneBody: 'Failures, restarts and admin changes appear here as they happen.',
  noneAction: 'See what a failure would do',
  unknown: 'Unknown',
  unknownBody: 'No host has reported its history yet. Connect to one of them.',
  unknownAction: 'See why on its hosts',
  table,
  csv,
  events,
  failovers,
};

export type HistoryView = (typeof historyViews)[number];
