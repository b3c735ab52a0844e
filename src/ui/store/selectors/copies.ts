import type { CopyLabel, NamedCopy } from '../../../contract/vm/copies.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { memoize } from '../../../health/site/memoize.ts';
import { type ClusterVmware, type EsxiVm, selectVmware } from '../../../health/site/vmware.ts';
import type { ConsoleState } from '../state.ts';

/** A copy that is not the VM, or not the only one. */
export interface OtherCopy extends NamedCopy, CopyLabel {
  isOn: boolean;
  /** The Linux host that takes orders for it. Null while its host does not answer. */
  node: string | null;
}

export function otherCopyOf(vm: EsxiVm, { keeper }: ClusterVmware): OtherCopy | undefined {
  const { copy, name, host, valid, power } = vm;
  const uuid = valid ? vm.uuid : (vm.lastUuid ?? '');
  const node = host.live ? (keeper?.name ?? null) : null;
  return copy && { ...copy, uuid, name, host: host.name, isOn: valid && power === 'on', node };
}

/** Of both platforms. By cluster key, then by UUID. */
export const selectOtherCopies = memoize(
  [selectClusters, (state: ConsoleState) => state.sections.vms, selectVmware] as const,
  (clusters, sections, sites): Record<string, ReadonlyMap<string, OtherCopy[]>> =>
    Object.fromEntries(
      clusters.map(({ key, hosts }) => {
        const byUuid = new Map<string, OtherCopy[]>();
        const add = (copy: OtherCopy | undefined): void => {
          if (copy !== undefined) byUuid.set(copy.uuid, [...(byUuid.get(copy.uuid) ?? []), copy]);
        };
        for (const { name: host, host: known } of hosts) {
          const node = known?.freshness === 'live' ? host : null;
          for (const { copy, uuid, name, state } of sections[known?.id ?? '']?.vms ?? [])
            add(copy && { ...copy, uuid, name, host, isOn: isActive(state), node });
        }
        const site = sites[key];
        if (site !== undefined) for (const vm of site.listed) add(otherCopyOf(vm, site));
        return [key, byUuid];
      }),
    ),
);
