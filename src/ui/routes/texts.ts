/** The screens of a cluster. */
const tabs = {
  overview: 'Overview',
  hosts: 'Hosts',
  vms: 'Virtual machines',
  priorities: 'Priorities',
  backups: 'Backups',
  vmware: 'VMware',
  drill: 'Fire drill',
  history: 'History',
  notifications: 'Notifications',
};

const unknown = {
  cluster: { title: 'No such cluster', body: 'This cluster is not in Minime' },
  host: { title: 'No such host', body: 'This host is not in Minime' },
  VM: { title: 'No such VM', body: 'This VM is not in Minime' },
  hint: 'It was removed, or no host has reported it since Minime started.',
  toStart: 'Go to the start page',
};

export const texts = { tabs, unknown, cluster: 'Cluster', singleHost: 'Single host' };
