import type { ConnectionState } from '../../../contract/console-api/inventory.ts';

const add = {
  title: 'Add host',
  intro: 'Minime connects over SSH and uses your ~/.ssh/config, agent and keys. It asks for what is missing.',
  address: 'Address',
  addressHelp:
    'Host name, IP address, or a Host alias from ~/.ssh/config. You can also paste user@host:port, a URI or an ssh command.',
  notOneHost: 'Enter one host, e.g. kvm1, root@kvm1:2222 or [2001:db8::1]:2222.',
  hasNoHost: 'This names no host. Enter its name or IP address.',
  hasPassword: 'Remove the password. Minime asks for it when it connects.',
  hasNoValue: (option: string) => `${option} has no value.`,
  severalKeys: 'Keep one key file here. ~/.ssh/config can name more.',
  notFollowed: (option: string) =>
    `Minime cannot take ${option} from here. Remove it, or put it into a Host block of ~/.ssh/config and enter that name.`,
  user: 'User',
  userHelp:
    'Leave empty to use ~/.ssh/config or your own user name, as ssh does. Users other than root need sudo. For ESXi, enter root.',
  port: 'Port',
  portHelp: 'Leave empty to use ~/.ssh/config or 22.',
  portRange: 'A port is a number from 1 to 65535.',
  key: 'Private key file',
  keyHelp: 'Leave empty to use the keys of your agent and ~/.ssh.',
  keyNotPath: 'This is a key itself. Enter the path of its file, e.g. ~/.ssh/id_ed25519.',
  readOnly: 'Read-only',
  readOnlyHelp: 'For an account without root access. It sees hosts and VMs, but cannot change anything.',
};

/** State of a host in a few words. */
const status = {
  connection: {
    disconnected: 'Disconnected',
    connecting: 'Connecting',
    'awaiting-admin': 'Waiting for your answer',
    bare: 'Not set up',
    'version-mismatch': 'Program unusable',
    reconnecting: 'Unreachable',
    failed: 'Connection failed',
  } satisfies Record<Exclude<ConnectionState, 'online'>, string>,
  pacemaker: {
    online: 'Online',
    offline: 'Pacemaker offline',
    pending: 'Joining',
    standby: 'Standby',
    maintenance: 'Maintenance',
    unclean: 'Failed, waiting to be fenced',
  },
  /** Confirmed by the cluster. */
  down: 'Down',
  notInMinime: 'Not in Minime',
  notUpToDate: 'Not up to date',
  online: 'Online',
  notInCluster: 'Not in the cluster',
  pacemakerSilent: 'Pacemaker not responding',
};

export const texts = { add, status };
