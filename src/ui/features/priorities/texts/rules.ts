import type { GroupRule } from '../../../../contract/cluster/policy.ts';

/** Rules that keep VMs together or apart. */
const groups = {
  title: 'Kept together or apart',
  add: 'New rule',
  none: 'None. For example, keep two domain controllers on different hosts, or an application next to its database.',
  rule: 'Rule',
  meaning: 'Meaning',
  vms: 'VMs',
  of: (rule: string) => `rule ${rule}`,
};

const kinds: Record<GroupRule['kind'], { label: string; description: string }> = {
  'keep-apart-if-possible': {
    label: 'Keep apart if possible',
    description: 'Spread across the hosts. They share a host only if one of them would otherwise stay down.',
  },
  'keep-apart': {
    label: 'Keep apart',
    description: 'Never two on one host. A VM stays down if there is no host for it.',
  },
  'keep-together': {
    label: 'Keep together',
    description: 'On one host, unless one of them would otherwise stay down.',
  },
};

const groupDialog = {
  newTitle: 'New rule',
  title: (rule: string) => `Rule ${rule}`,
  add: 'Add',
  change: 'Change',
  name: 'Name',
  itsVms: 'Its VMs',
  vms: 'VMs',
  kinds,
  taken: (rule: string) => `There is already a rule ${rule}.`,
  tooFew: 'A rule needs at least two VMs.',
  noName: 'A rule needs a name.',
};

/** Rules of single VMs. */
const vms = {
  title: 'Rules for single VMs',
  none: 'None: every VM is restarted on any host. To leave VMs down or name hosts for them, choose them in the restart order and press “Rules…”.',
  vm: 'VM',
  restart: 'When its host fails',
  whenHung: 'When its guest hangs',
  hung: { report: 'report', restart: 'restart' },
  allowed: 'May be started on',
  anyHost: 'any host',
  preferred: 'Preferred hosts',
  noHost: 'none',
  of: (vm: string) => `rules of ${vm}`,
  more: (rules: number) => `${rules} more are shown in the column “Rules” of the restart order.`,
};

const vmDialog = {
  title: (vms: string) => `Rules of ${vms}`,
  action: 'Set rules',
  nowhere: 'Allow at least one host, or choose to leave it down.',
  restart: 'When its host fails',
  noChange: 'No change (differs between them)',
  restartIt: 'Restart it on another host',
  leaveDown: 'Leave it down',
  whenHung: 'When its guest hangs',
  hung: {
    report: 'Only report it',
    restart: 'Report it, and restart it like a VM that has crashed (KVM only)',
  },
  allowed: 'It may be started on',
  anyHost: 'Any host',
  only: 'Only these hosts',
};

const preferred = {
  title: 'Preferred hosts, best first',
  differs: 'Differs among these VMs, and stays as it is unless you add a host.',
  setNone: 'Set to none',
  handle: (host: string, place: number, all: number) =>
    `${host}, place ${place} of ${all}. Arrow keys move it.`,
  moved: (host: string, place: number, all: number) => `${host}: place ${place} of ${all}`,
  remove: (host: string) => `Remove ${host}`,
  add: 'Add a preferred host',
  addFirst: 'None. Add a host…',
  addAnother: 'Add another host…',
  hint: 'Drag to change the order, or use the arrow keys on a handle.',
};

/** The rules of a policy. */
export const texts = {
  actions: 'Actions',
  edit: 'Edit',
  editOf: (what: string) => `Edit ${what}`,
  remove: 'Remove',
  removeOf: (what: string) => `Remove ${what}`,
  groups,
  groupDialog,
  vms,
  vmDialog,
  preferred,
};
