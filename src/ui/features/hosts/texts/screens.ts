export const list = {
  title: (cluster: string) => `Hosts of ${cluster}`,
  file: (cluster: string) => `hosts-of-${cluster}`,
  connectTo: (host: string) => `Connect to ${host}`,
  columns: {
    host: 'Host',
    state: 'State',
    cpu: 'CPU',
    memory: 'Memory',
    vms: 'Running VMs',
    briefVms: 'VMs',
    platform: 'Platform',
    system: 'System',
    booted: 'Booted',
    actions: 'Actions',
  },
  witness: (cluster: string) => `Witness of ${cluster}`,
  coordinator: 'DC',
  notInConsole:
    'A member of the cluster that is not in this console. If it was installed anew, choose Replace a host.',
  ofAll: (all: number) => `of ${all}`,
  filter: 'Name, address or platform',
  add: 'Add host',
  addLinux: 'Add Linux host',
  noHypervisor: (hypervisor: string) => `${hypervisor} is not responding`,
  cpuOf: (host: string) => `CPU use of ${host}`,
  memoryOf: (host: string) => `Memory use of ${host}`,
  free: (amount: string) => `${amount} free`,
  exported: [
    ...['host', 'address', 'state', 'CPU (%)', 'memory free (bytes)', 'memory (bytes)'],
    ...['running VMs', 'system', 'platform'],
  ],
};

/** Hosts that are in no cluster. */
export const free = {
  title: 'New hosts',
  titleWithoutClusters: 'Hosts',
  deploy: 'Deploy a cluster',
  alone: (host: string) => `${host} on its own`,
  aloneHint: 'One host is enough for backups',
  none: 'No hosts yet',
  noneHint:
    'Add a hypervisor host that Minime can reach over SSH, then back it up, deploy a cluster, or add the host to one.',
  allTaken: 'Every host is set up',
  allTakenHint: 'Hosts that you add appear here until you set them up.',
  open: (cluster: string) => `Open ${cluster}`,
};

export const screens = {
  label: (host: string) => `Screens of ${host}`,
  state: 'State',
  log: 'Log',
  terminal: 'Terminal',
  notForEmbedded: 'Not available for embedded hosts',
  simulated: (host: string) => `${host} is simulated by Minime.`,
};
