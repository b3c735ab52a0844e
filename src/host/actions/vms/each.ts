import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';

/** Why an action on VMs failed, by UUID. */
export type Problems = Map<string, ErrorInfo>;

/** Calls `act` for all VMs, `atOnce` at a time. A VM that fails does not affect the others. */
export async function each(
  vms: readonly VmRecord[],
  atOnce: number,
  act: (vm: VmRecord) => Promise<void>,
): Promise<Problems> {
  const problems: Problems = new Map();
  const waiting = [...vms];
  const worker = async (): Promise<void> => {
    for (let vm = waiting.shift(); vm !== undefined; vm = waiting.shift()) {
      try {
        await act(vm);
      } catch (error) {
        problems.set(vm.uuid, toErrorInfo(error));
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(atOnce, vms.length) }, worker));
  return problems;
}
