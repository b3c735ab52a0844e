import { useMemo } from 'react';
import type { Cluster } from '../../health/site/clusters.ts';
import { selectVmware } from '../../health/site/vmware.ts';
import { useConsole } from './ConsoleContext.tsx';
import { type ClusterVms, type ListedVm, useClusterVms } from './useClusterVms.ts';

export interface BackupVm extends ListedVm {
  disks: readonly ({ target: string } & { [key in 'slot' | 'source' | 'device']?: string | undefined })[];
  isEsxi?: true;
}

export type BackupVms = ClusterVms<BackupVm>;

/** The VMs that a cluster can back up: its own, and those of its ESXi hosts. */
export function useBackupVms(cluster: Pick<Cluster, 'key'>): BackupVms {
  const own = useClusterVms(cluster);
  const ofEsxi = useConsole((state) => selectVmware(state)[cluster.key]?.vms);
  return useMemo(() => {
    const byUuid = new Map<string, BackupVm>(
      own.rows.map((row) => [row.uuid, { ...row, disks: row.shown.vm.disks }]),
    );
    for (const { uuid, name, valid, host, disks = [], slots } of ofEsxi ?? [])
      if (valid && !byUuid.has(uuid))
        byUuid.set(uuid, {
          uuid,
          name,
          home: host.name,
          runningOn: [],
          disks: disks.map((target, index) => ({ target, slot: slots?.[index] })),
          isEsxi: true,
        });
    return {
      rows: [...byUuid.values()],
      byUuid,
      nameOf: (uuid) => byUuid.get(uuid)?.name ?? own.nameOf(uuid),
    };
  }, [own, ofEsxi]);
}
