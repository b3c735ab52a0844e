import pLimit from 'p-limit';
import { copyBytes } from '../../../util/copyBytes.ts';
import { closed } from './failures.ts';

export interface QueuedReads {
  /** Copies what `read` returns into `into`, if that is large enough. */
  add: (read: () => Promise<Buffer>, into?: Buffer) => Promise<Buffer>;
  /** Rejects all reads at once. None of them touches its `into` afterwards. */
  close: () => void;
}

/** The reads of one disk on a channel that outlives it. One that waits takes no memory, and its time limit has not begun. */
export function queuedReads(disk: string, atOnce: number): QueuedReads {
  const inTurn = pLimit(atOnce);
  const pending = new Set<(error: Error) => void>();
  let isClosed = false;
  const failAll = (error: Error): void => {
    inTurn.clearQueue();
    for (const reject of pending) reject(error);
    pending.clear();
  };
  return {
    add: (read, into) =>
      new Promise((resolve, reject) => {
        if (isClosed) throw closed(disk);
        const deliver = (bytes: Buffer): void => {
          if (!pending.delete(reject)) return;
          const fits = into !== undefined && into.length >= bytes.length;
          if (fits) copyBytes(bytes, into, 0);
          resolve(fits ? into.subarray(0, bytes.length) : bytes);
        };
        pending.add(reject);
        // Otherwise those that wait would each run into the time limit of a dead host, one after the other.
        void inTurn(() => read().then(deliver, (error: Error) => pending.has(reject) && failAll(error)));
      }),
    close: () => {
      isClosed = true;
      failAll(closed(disk));
    },
  };
}
