import type { Datastore } from '../../../../contract/vmware/vmwareState.ts';
import { mustHaveRoom, reserveOf } from '../../../cluster/vmware-access/room.ts';

/** Time to notice a shortage, to close the disks, and to begin the removal of the snapshot. */
const reactionMs = 10_000;

/** Decides when a backup has to end, so that no VM stops because a datastore is full. */
export class RoomGuard {
  readonly #vm: string;
  readonly #seen = new Map<string, { first: number; free: number; at: number }>();

  constructor(vm: string) {
    this.#vm = vm;
  }

  /** Throws `storage` if no snapshot may be taken. */
  begin(datastores: readonly Datastore[], at: number): void {
    for (const datastore of datastores) {
      mustHaveRoom(datastore, reserveOf(datastore), `${this.#vm} is not backed up`);
      this.#seen.set(datastore.id, { first: datastore.free, free: datastore.free, at });
    }
  }

  /** Throws `storage`. `clonesOn`: the ID of the datastore with the clones. `at`: milliseconds. */
  check(datastores: readonly Datastore[], at: number, clonesOn: string | undefined): void {
    for (const datastore of datastores) {
      const { id, free } = datastore;
      const seen = this.#seen.get(id) ?? (id === clonesOn ? { first: free, free, at } : undefined);
      if (seen === undefined) continue;
      const soon = at > seen.at ? (Math.max(0, seen.free - free) / (at - seen.at)) * reactionMs : 0;
      // To remove a snapshot, a thin disk may have to grow by all that its delta holds. A clone is simply deleted.
      const toConsolidate = id === clonesOn ? 0 : Math.max(0, seen.first - free);
      mustHaveRoom(datastore, soon + toConsolidate, `The backup of ${this.#vm} was ended`);
      // A host may report its free space only now and then.
      if (free !== seen.free || !this.#seen.has(id)) this.#seen.set(id, { first: seen.first, free, at });
    }
  }
}
