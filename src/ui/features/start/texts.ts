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
