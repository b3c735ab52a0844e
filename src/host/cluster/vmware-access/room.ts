import { MinimeError } from '../../../contract/errors.ts';
import type { Datastore } from '../../../contract/vmware/vmwareState.ts';
import { GiB, MiB } from '../../../util/units.ts';
import { size } from '../../../util/words.ts';

/** What Minime leaves free, since VMs with thin disks or snapshots stop when their datastore is full. */
export const reserveOf = ({ capacity }: Datastore): number =>
  Math.min(Math.max(capacity / 50, 64 * MiB), 20 * GiB);

/** Throws `storage` unless this many bytes can be taken. `what`: begins the message. */
export function mustHaveRoom(datastore: Datastore, bytes: number, what: string): void {
  const needed = bytes + reserveOf(datastore);
  if (datastore.free >= needed) return;
  throw new MinimeError({
    kind: 'storage',
    message: `${what}: the datastore ${datastore.name} has only ${size(datastore.free)} free.`,
    cause: `It needs ${size(needed)}, because VMs stop when their datastore is full.`,
    remedy: 'Make room there.',
  });
}
