const groups = { vms: 'Virtual machines', hosts: 'Hosts', actions: 'Actions', screens: 'Screens' };

/** What the search finds besides VMs and hosts. */
const found = {
  deploy: 'Deploy a cluster',
  freeHosts: 'New hosts',
  activity: 'Activity',
  settings: 'Settings',
  testFencing: 'Test fencing',
  maintenance: (host: string) => `Maintenance of ${host}`,
  leaveMaintenance: (host: string) => `Leave maintenance: ${host}`,
  reboot: (host: string) => `Reboot ${host}`,
  shutDown: (host: string) => `Shut down ${host}`,
  terminal: (host: string) => `Terminal of ${host}`,
  log: (host: string) => `Log of ${host}`,
  virtualIp: (name: string) => `Virtual IP ${name}`,
  off: (home: string) => `off, ${home}`,
  esxi: (cluster: string) => `VMware, ${cluster}`,
  noCluster: 'in no cluster',
};

export const texts = {
  title: 'Search',
  keys: 'Ctrl K',
  placeholder: 'VM, host, address, uuid or action',
  nothing: (words: string) => `Nothing matches “${words}”.`,

  groups,
  found,
};
