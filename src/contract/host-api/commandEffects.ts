/**
 * Which commands of `vmcl` stay out of the log of changes. A command that is not named here is logged, so a new one
 * cannot be forgotten.
 */

/** These change nothing. */
const reading = [
  ...[
    'status',
    'check',
    'metrics',
    'peers',
    'version',
    'screen',
    'autostart list',
    'copies list',
    'disk check',
  ],
  ...['site estimate', 'replica list', 'replica states', 'vm list', 'policy show'],
  ...['vmware status', 'vmware key', 'vmware rehearse', 'vmware vmx'],
  ...['backup browse', 'backup disks', 'backup files', 'backup hooks list', 'backup list', 'backup ssh-key'],
  ...['backup status', 'backup tasks', 'backup vault list', 'backup vault policy', 'backup vault sheet'],
  ...['backup vault watch', 'update preview', 'update status'],
];

/** Services run these, and keep a log of their own. */
const ofServices = [
  ...['agent', 'shutdown', 'disarm', 'dispatch', 'disk mount', 'disk umount'],
  ...['backup work', 'backup serve', 'backup serve-vm'],
];

/** These change something only through calls, and the host that answers a call logs it. */
const throughCalls = [
  ...['serve', 'maintenance enter', 'maintenance leave', 'policy set'],
  ...['vm start', 'vm shut-down', 'vm reboot', 'vm pause', 'vm resume', 'vm force-off', 'vm migrate'],
];

export const unloggedCommands: ReadonlySet<string> = new Set([...reading, ...ofServices, ...throughCalls]);

/** These change something only with this option. */
export const changesOnlyWith: Readonly<Record<string, string>> = {
  'backup add-disk': 'yes',
  'backup delete': 'yes',
  'backup prune': 'yes',
  'backup remove-disk': 'yes',
  'backup remove-machine': 'yes',
  'backup settings': 'set',
  'backup vault remove': 'yes',
  'copies choose': 'yes',
  'copies remove': 'yes',
  'update begin': 'yes',
  'vmware probe': 'again',
};
