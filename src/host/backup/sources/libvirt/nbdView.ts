import { type Pace } from '../../images/jobs/transfer.ts';
import type { NbdClient } from '../../images/nbd/client.ts';
import type { DiskView } from '../source.ts';

/**
 * QEMU allocates memory for each request, and gets that of large ones fresh from the kernel each time. More lanes keep it
 * reading while the repository flushes.
 */
const forWholeDisks: Pace = { lanes: 9, inRequest: 4 };

export const nbdView = (client: NbdClient, what: 'changes' | 'all'): DiskView => ({
  size: client.size,
  pace: what === 'all' ? forWholeDisks : undefined,
  read: (offset, length, into) => client.read(offset, length, into),
  extents: (offset, length) => client.extents(offset, length, what),
  close: () => client.close(),
  destroy: (error) => client.destroy(error),
});
