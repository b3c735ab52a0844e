import type { NbdClient } from '../../images/nbd/client.ts';
import type { DiskView } from '../source.ts';

/** `qemu:dirty-bitmap:…` sets bit 0 where something was written, `base:allocation` bit 1 where zeros are read. */
const isWanted = { changes: (flags: number) => (flags & 1) !== 0, all: (flags: number) => (flags & 2) === 0 };

export const nbdView = (client: NbdClient, what: 'changes' | 'all'): DiskView => ({
  size: client.size,
  read: (offset, length, into) => client.read(offset, length, into),
  extents: async (offset, bytes) =>
    (await client.status(offset, bytes)).map(({ length, flags }) => ({
      length,
      wanted: isWanted[what](flags),
    })),
  close: () => client.close(),
  destroy: (error) => client.destroy(error),
});
