import type { Cluster } from '../../../health/site/clusters.ts';
import type { EsxiHost } from '../../../health/site/vmware.ts';

interface SiteDialogProps {
  clusterId: string;
  close: () => void;
}

export type ClusterDialogProps = SiteDialogProps & { cluster: Cluster };
export type VmwareHostDialogProps = SiteDialogProps & { host: EsxiHost };
