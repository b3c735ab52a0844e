import type { Cluster } from '../../../health/site/clusters.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';

/** The folder in which this host has most of the disks of its VMs, on shared storage if any. Without VMs, that of another host. */
export function useVmFolder({ hosts }: Cluster, node: string): string {
  const ids = hosts
    .toSorted((one, other) => Number(other.name === node) - Number(one.name === node))
    .map(({ host }) => host?.id ?? '');
  const vms = useConsole((state) => ids.map((id) => state.sections.vms[id]?.vms).find((own) => own?.length));
  const disks = (vms ?? [])
    .flatMap((vm) => vm.disks)
    .filter(({ source }) => /^\/(?!dev\/)/.test(source ?? ''));
  const hasShared = disks.some(({ shared }) => shared);
  const counts = new Map<string, number>();
  for (const { source = '', shared } of disks) {
    const folder = source.slice(0, source.lastIndexOf('/'));
    if (shared === hasShared) counts.set(folder, (counts.get(folder) ?? 0) + 1);
  }
  return [...counts].sort(([, one], [, other]) => other - one)[0]?.[0] ?? '';
}
