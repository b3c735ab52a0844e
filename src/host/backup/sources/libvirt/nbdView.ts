import type { NbdClient } from '../../images/nbd/client.ts';
import type { DiskView } from '../source.ts';

export const nbdView = (client: NbdClient, what: 'changes' | 'all'): DiskView => ({
  size: client.size,
  read: (offset, length, into) => client.read(offset, length, into),
  extents: (offset, length) => client.extents(offset, length, what),
  close: () => client.close(),
  destroy: (error) => client.destroy(error),
});
