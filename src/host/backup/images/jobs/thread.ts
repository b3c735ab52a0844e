// A worker thread of `threads.ts`. The build bundles it by itself, so that it starts without the rest of the program.

import { writeSync } from 'node:fs';
import { parentPort } from 'node:worker_threads';
import { blockBytes, hashBytes } from '../blocks.ts';
import { entryBytes, seedBytes } from './fingerprints.ts';
import type { Known, Scanned, Span } from './job.ts';
import { scan } from './scan.ts';

export type Order = { data: Uint8Array } & (
  | { known: Known | undefined }
  | { fd: number; spans: readonly Span[] }
);

/** One for each order, in their sequence. */
export interface Answer {
  scanned?: Scanned;
  error?: { message: string; code: string | undefined };
}

function carryOut(order: Order): Answer {
  if ('known' in order) return { scanned: scan(order.data, order.known) };
  for (const { at, length, position } of order.spans) {
    // On a disk that becomes full, a write stores only a part, and is no error.
    for (let done = 0; done < length; )
      done += writeSync(order.fd, order.data, at + done, length - done, position + done);
  }
  return {};
}

/** Has V8 compile the loop before the first job comes. */
function warmUp(): void {
  const data = new Uint8Array(blockBytes).fill(1);
  const cache = { seed: Buffer.alloc(seedBytes), entries: Buffer.alloc(entryBytes) };
  for (let count = 0; count < 200; count++) scan(data, { hashes: Buffer.alloc(hashBytes, 1), cache });
}

warmUp();
parentPort?.on('message', (order: Order) => {
  try {
    parentPort?.postMessage(carryOut(order));
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    parentPort?.postMessage({ error: { message, code } } satisfies Answer);
  }
});
