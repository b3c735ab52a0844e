import type { ClusterBackups } from '../../../health/site/backups.ts';
import type { Cluster } from '../../../health/site/clusters.ts';

export interface BackupSite {
  cluster: Cluster;
  clusterId: string;
  backups: ClusterBackups;
}
