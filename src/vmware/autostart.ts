import type { AutostartEntry, VmwareVm } from '../contract/vmware/vmwareState.ts';

/** `wanted` as it fits beside the other VMs of a host, whose order may have no gaps. Without one, the VM starts last. */
export function fittedEntry(
  wanted: AutostartEntry | undefined,
  others: readonly Pick<VmwareVm, 'autostartEntry'>[],
): AutostartEntry {
  const last = Math.max(0, ...others.map((vm) => vm.autostartEntry?.startOrder ?? 0)) + 1;
  if (wanted !== undefined) return { ...wanted, startOrder: Math.min(wanted.startOrder, last) };
  return {
    startOrder: last,
    startDelay: 120,
    stopAction: 'systemDefault',
    stopDelay: 120,
    waitForHeartbeat: 'systemDefault',
  };
}
