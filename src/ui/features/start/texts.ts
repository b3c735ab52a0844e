/** What admins come for. */
export const goals = {
  backup: ['Back up a host', 'Every night, while its VMs run. One Linux host with libvirt is enough.'],
  vmware: [
    'Protect VMware hosts',
    'Back up their VMs, and restart them if a host dies. It also takes one Linux host.',
  ],
  failover: [
    'Make hosts fail over',
    'If a KVM host dies, its VMs restart on the others, with or without shared storage.',
  ],
  restore: ['Restore after a loss', 'Bring VMs back on a new host, from a repository or a vault.'],
} as const;

export const steps = {
  addLinux: 'Add a Linux host with libvirt',
  addSeveral: 'Add two or three hosts',
  place: 'Choose where backups go',
  firstBackup: 'Wait for the first backups',
  notify: 'Say who hears of a failure',
  addEsxi: 'Add your ESXi hosts',
  probes: 'Wait for their probes',
  protect: 'Switch failover on',
  deploy: 'Deploy the cluster',
  replicate: 'Replicate VMs on local disks',
  open: 'Open the repository',
  restore: 'Choose “Restore all”',
  add: 'Add host…',
  addVmware: 'Add ESXi host…',
  choose: 'Choose the folder…',
  go: 'Go there',
  done: 'done',
  finish: 'Finish',
  hide: 'Hide these steps',
};

export const texts = {
  title: 'Clusters',
  order: 'Worst first',
  columns: {
    cluster: 'Cluster',
    health: 'Health',
    hosts: 'Hosts',
    running: 'VMs running',
    down: 'VMs down',
    lastFailover: 'Last failover',
  },
  online: (online: number, all: number) => `${online} of ${all} online`,
  noFailover: 'none',
  backups: {
    title: 'Backups',
    shown: (shown: number, all: number) => (shown === all ? 'Worst first' : `The worst ${shown} of ${all}`),
    columns: { vm: 'VM', host: 'Host', last: 'Last restore point', repository: 'Repository' },
  },
};
