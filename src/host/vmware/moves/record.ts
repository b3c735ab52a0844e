import { MinimeError } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { Copy, CopyEntry, Sighting } from '../../../contract/vm/copies.ts';
import { locateCopies } from '../../copies/locate.ts';
import { withOrder } from '../../copies/order.ts';
import { mustAllBeOff } from '../../copies/replaceable.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { kvmCopyId, standingOf, vmwareCopyId, vmxOfCopy } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';

/* How a move reads and writes the record of copies. The restore on its target makes the copy on KVM the VM. */

export const isKvmCopy = ({ id }: Copy): boolean => vmxOfCopy(id) === undefined;

export const oldCopyOf = ({ vmx, from }: KvmMove): Copy => ({ id: vmwareCopyId(vmx), host: from });

/** The `.vmx` to switch. A failover or a restore may have given the VM other files on its host since the move was prepared. */
export async function vmxToSwitch(host: Host, move: KvmMove): Promise<string> {
  const copy = move.was === undefined ? (await readEntry(host, move))?.current?.copy : undefined;
  return (copy?.host === move.from ? vmxOfCopy(copy.id) : undefined) ?? move.vmx;
}

/** ID of the copy that *Go back* gives up. A move of release 0.3.0 has left neither an entry nor a mark. */
export async function kvmCopyOf(host: Host, move: KvmMove): Promise<string> {
  const copy = (await readEntry(host, move))?.current?.copy;
  return copy !== undefined && isKvmCopy(copy) ? copy.id : kvmCopyId(undefined);
}

/** The copy that an admin has made the VM while this move was in progress, which the move must leave alone. Pure. */
export function successorOf(
  move: KvmMove,
  entry: CopyEntry | undefined,
  seen: readonly Sighting[],
): Copy | undefined {
  const isForeign = ({ id }: Copy): boolean => id !== vmwareCopyId(move.vmx) && id !== move.back?.copy;
  if (entry?.current !== undefined) {
    const { copy, cause } = entry.current;
    return isForeign(copy) && cause !== 'move' && cause !== 'failover' ? copy : undefined;
  }
  // Release 0.3.0 recorded no restore, and came to this phase only once KVM had no copy.
  return move.phase === 'returning' && move.claimed === true ? seen.find(isForeign) : undefined;
}

/** Rejects while another copy runs or may run. May be repeated. */
export async function makeTheVm(host: Host, move: KvmMove, to: Copy, signal: AbortSignal): Promise<void> {
  const entry = await readEntry(host, move);
  // Without an entry, a Linux host that is off could return and start its copy.
  const needsEntry = move.claimed === true && !isKvmCopy(to) && entry?.current === undefined;
  if (standingOf(entry, to.id) === 'current' && !needsEntry) return;
  const make = async (): Promise<void> => {
    const found = await locateCopies(host, move.uuid);
    if (successorOf(move, await readEntry(host, move), found.copies) !== undefined)
      throw new MinimeError({ kind: 'cancelled', message: `${move.name} was restored meanwhile.` });
    const others = { ...found, copies: found.copies.filter(({ id }) => id !== to.id) };
    mustAllBeOff(
      move,
      await nodeNameOf(host),
      others,
      `it is not started on ${to.host}`,
      'Shut it down there.',
    );
    signal.throwIfAborted();
  };
  const cause = isKvmCopy(to) ? 'return to KVM' : 'return to VMware';
  await withOrder(host, move, cause, (order) => order.switchTo({ to, point: move.point, make }));
}
