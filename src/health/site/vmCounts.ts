import type { Vm } from '../../contract/host-api/hostState.ts';
import { type CopyLabel, isOutdated } from '../../contract/vm/copies.ts';
import { isRunning } from '../../contract/vm/vm.ts';

/** The VMs of a host. Its outdated copies are listed and reported, but are not VMs. */
export const countedVms = <T extends { copy?: CopyLabel | undefined }>(vms: readonly T[]): T[] =>
  vms.filter((vm) => !isOutdated(vm));

export const runningCount = (vms: readonly Vm[]): number =>
  countedVms(vms).filter(({ state }) => isRunning(state)).length;
