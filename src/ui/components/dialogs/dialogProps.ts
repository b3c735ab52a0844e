import type { Cluster } from '../../../health/site/clusters.ts';
import type { ClusterVmware, EsxiHost, EsxiVm } from '../../../health/site/vmware.ts';

export interface SiteDialogProps {
  clusterId: string;
  close: () => void;
}

export type ClusterDialogProps = SiteDialogProps & { cluster: Cluster };
export type VmwareHostDialogProps = SiteDialogProps & { host: EsxiHost };
export type VmwareVmDialogProps = ClusterDialogProps & { vm: EsxiVm; vmware: ClusterVmware };
