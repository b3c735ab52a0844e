import { isOff } from '../../contract/vm/vm.ts';
import type { Host } from '../host.ts';
import { kvmCopyId, type NamedVm, standingOf } from '../store/register/entry.ts';
import { readEntry } from '../store/register/register.ts';
import { saveDefinition } from './saveDefinition.ts';

const lockWaitS = 2;

/**
 * Saves and removes this host's definition of a copy, if the copy is still outdated and off. Resolves with
 * true if it was removed. Only an order of this host can make the copy the VM again, so this takes the order
 * lock first, and reads the record afterwards. Rejects with `busy` during such an order.
 */
export const removeOutdated = (host: Host, named: NamedVm, copyId: string): Promise<boolean> =>
  host.exclusively(
    `order-${named.uuid}`,
    async () => {
      const entry = await readEntry(host, named);
      // An order with `next` is switching copies, so it is not decided yet which copy is the VM.
      if (standingOf(entry, copyId) !== 'outdated' || entry?.order?.next !== undefined) return false;
      const vm = (await host.hypervisor.vms()).find(({ uuid }) => uuid === named.uuid);
      if (vm === undefined || kvmCopyId(vm.spec.copyMark) !== copyId || !isOff(vm.state)) return false;
      await saveDefinition(host, vm);
      await host.hypervisor.undefine(vm.uuid);
      return true;
    },
    lockWaitS,
  );
