import { type Pace } from '../../images/jobs/transfer.ts';
import type { NbdClient } from '../../images/nbd/client.ts';
import type { DiskView } from '../source.ts';

/**
 * QEMU allocates memory for each request, and gets that of large ones fresh from the kernel each time. More lanes keep it
 * reading while the repository flushes.
 */
const forWholeDisks: Pace = { lanes: 9, inRequest: 4 };

/** `connect` opens the disk with the metadata context that tells its changes, or its allocation. */
export async function nbdView(
  what: 'changes' | 'all',
  connect: (what: 'changes' | 'all') => Promise<NbdClient>,
): Promise<DiskView> {
  const client = await connect(what);
  // QEMU answers each question in all contexts of a connection, so the rare one about holes gets its own.
  let second: Promise<NbdClient> | undefined;
  // Whoever has asked for the allocation reports why it could not be opened.
  const opened = async (): Promise<NbdClient | undefined> => await second?.catch(() => undefined);
  return {
    size: client.size,
    pace: what === 'all' ? forWholeDisks : undefined,
    read: (offset, length, into) => client.read(offset, length, into),
    extents: (offset, length) => client.extents(offset, length, what),
    allocation: async (offset, length) => {
      second ??= connect('all');
      return await (await second).extents(offset, length, 'all');
    },
    close: async () => {
      await client.close();
      await (await opened())?.close();
    },
    destroy: (error) => {
      client.destroy(error);
      void opened().then((other) => other?.destroy(error));
    },
  };
}
