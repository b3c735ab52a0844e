import { useMemo } from 'react';
import type { Cluster } from '../../health/site/clusters.ts';
import { selectListedVmRows, selectVmRows, type VmRow, vmRowsOf } from '../../health/site/vms.ts';
import { texts } from '../components/texts.ts';
import { useConsole } from './ConsoleContext.tsx';

/** What it takes to find a VM in a list. */
export interface ListedVm extends Pick<VmRow, 'uuid' | 'name' | 'home'> {
  platform?: string;
  runningOn: readonly { name: string }[];
}

export interface ClusterVms<Row extends ListedVm = VmRow> {
  rows: Row[];
  byUuid: ReadonlyMap<string, Row>;
  /** The name of a VM. If no host reports the VM, the beginning of its uuid. */
  nameOf: (uuid: string) => string;
}

export function useClusterVms(cluster: Pick<Cluster, 'key'>): ClusterVms {
  const all = useConsole(selectVmRows);
  const listed = useConsole(selectListedVmRows);
  return useMemo(() => {
    const rows = vmRowsOf(all, cluster.key);
    const byUuid = new Map(rows.map((row) => [row.uuid, row]));
    const nameOf = (uuid: string) =>
      byUuid.get(uuid)?.name ??
      listed.find((row) => row.uuid === uuid)?.name ??
      texts.picker.unknownVm(uuid.slice(0, 8));
    return { rows, byUuid, nameOf };
  }, [all, listed, cluster.key]);
}

/** True if every word of the filter occurs in the VM's name, hosts, uuid or platform. */
export function matches(row: ListedVm, filter: string): boolean {
  const words = filter
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== '');
  if (words.length === 0) return true;
  const text = [row.name, row.home, ...row.runningOn.map((host) => host.name), row.uuid, row.platform]
    .join('\n')
    .toLowerCase();
  return words.every((word) => text.includes(word));
}
