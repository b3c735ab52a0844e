import { count } from '../../../../util/words.ts';

/** Tools above the list. */
const tools = {
  filter: 'Filter by name, host or uuid',
  placeholder: 'Name, host or uuid',
  show: 'Show',
  all: 'All',
  failing: 'On the failing hosts',
  shown: (shown: number, all: number) => `${shown} of ${all} shown`,
  move: 'Move to…',
  rules: 'Rules…',
  group: 'Together or apart…',
  tier: 'New tier…',
  chosen: (vms: number) => `${vms} selected`,
};

const columns = {
  handle: 'Handle',
  position: 'No.',
  name: 'VM',
  home: 'Home',
  memory: 'Memory',
  rules: 'Rules',
  outcome: 'If these hosts fail',
};

/** The heading of a tier. */
const tier = {
  none: 'In no tier',
  noneMeaning: 'started last, by name; drag one into a tier to give it a place',
  vms: (vms: number) => count(vms, 'VM'),
  last: 'the last tier',
  next: (readiness: string) => `next tier starts ${readiness}`,
  edit: 'Edit',
  editOf: (name: string) => `Edit tier ${name}`,
  moreOf: (name: string) => `More for tier ${name}`,
  addAbove: 'New tier above',
  up: 'Move the tier up',
  down: 'Move the tier down',
  remove: 'Remove the tier',
  toNext: 'Its VMs go to the beginning of the next tier',
  toPrevious: 'Its VMs go to the end of the tier above',
};

const tierDialog = {
  newTitle: 'New tier',
  title: (name: string) => `Tier ${name}`,
  meaning: 'A tier starts once the one before it is ready.',
  add: 'Add',
  change: 'Change',
  name: 'Name',
  taken: (name: string) => `There is already a tier ${name}.`,
  ready: 'It is ready, and the next tier starts',
  started: 'once all its VMs are running',
  guestAgent: 'once the guest agents of its VMs respond',
  guestAgentS: 'Seconds after which the next tier starts in any case',
  atMost: 's at most',
  delay: 'a fixed time after its last VM was started',
  delayS: 'Seconds after its last start',
  seconds: 's',
};

const move = {
  title: (vms: string) => `Move ${vms}`,
  action: 'Move',
  tier: 'Tier',
  noTier: 'In no tier: last, by name',
  place: 'Place',
  first: 'First of the tier',
  last: 'Last of the tier',
  at: 'At place',
};

/** Where a move puts VMs. */
const places = {
  noTier: 'in no tier, so last, by name',
  tier: (name: string) => `tier ${name}`,
  before: (name: string, vm: string) => `tier ${name}, before ${vm}`,
  after: (name: string, vm: string) => `tier ${name}, after ${vm}`,
};

/** Announced to screen readers while VMs are moved. */
const announcements = {
  about: (vms: string, what: string) => `${vms}: ${what}`,
  pickedUp: 'picked up. Arrow keys move, Space drops, Escape puts back.',
  putBack: 'put back, nothing has changed.',
  first: 'This is the first place.',
  last: 'This is the last place.',
};

/** The rules of a VM, for a narrow column. */
const marks = {
  whenHung: 'restart if hung',
  leaveDown: 'leave down',
  only: (hosts: readonly string[]) => `only ${hosts.join(', ') || 'no host'}`,
  prefers: (hosts: string) => `prefers ${hosts}`,
  together: (rule: string) => `together: ${rule}`,
  apart: (rule: string) => `apart: ${rule}`,
};

/** What happens to a VM. */
const outcome = {
  starts: (host: string) => `→ ${host}`,
  startsAfter: (host: string, time: string) => `→ ${host}, ${time}`,
  down: (why: string) => `stays down: ${why}`,
  now: (fate: string) => `now ${fate}`,
  current: (fate: string) => `With the current policy: ${fate}`,
  notRunning: 'does not run',
  notKnown: 'not known yet',
  stays: (hosts: readonly string[]) => `stays on ${hosts.join(', ')}`,
};

/** The restart order. */
export const texts = {
  title: 'Restart order',
  notSeen: 'not seen',
  noMatch: 'No VMs match the filter.',
  clear: 'Clear the filter',
  hint: 'Drag VMs, or press Space to pick up, arrow keys to move and Space to drop; Alt+↑ and Alt+↓ move at once. Shift and Ctrl select several.',
  hintFiltered:
    'The list is filtered: a VM that you drop goes right before the visible VM below it, or at the end of a tier right after the one above. Hidden VMs stay where they are.',
  tools,
  columns,
  tier,
  tierDialog,
  move,
  places,
  announcements,
  marks,
  outcome,
};
