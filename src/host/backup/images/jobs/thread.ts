// A worker thread of `threads.ts`. The build bundles it by itself, so that it starts without the rest of the program.

import { writeSync } from 'node:fs';
import { parentPort } from 'node:worker_threads';
import { blockBytes, hashBytes } from '../blocks.ts';
import { type HashKind, quickestHash } from '../hashes/hashKind.ts';
import { entryBytes, seedBytes } from './fingerprints.ts';
import type { Known, Scanned, Span } from './job.ts';
import { scan } from './scan.ts';

export type ThreadRequest = { data: Uint8Array } & (
  | { known: Known | undefined; kind: HashKind | undefined }
  | { fd: number; spans: readonly Span[] }
);

/** The thread sends one answer for each request, in the sequence of the requests. */
export interface Answer {
  scanned?: Scanned;
  error?: { message: string; code: string | undefined };
}

function carryOut(request: ThreadRequest): Answer {
  if ('known' in request) return { scanned: scan(request.data, request.known, request.kind) };
  for (const { at, length, position } of request.spans) {
    // On a disk that becomes full, a write stores only a part, and is no error.
    for (let done = 0; done < length;)
      done += writeSync(request.fd, request.data, at + done, length - done, position + done);
  }
  return {};
}

/** Has V8 compile the loop before the first job comes. */
function warmUp(): void {
  const data = new Uint8Array(blockBytes).fill(1);
  const cache = { seed: Buffer.alloc(seedBytes), entries: Buffer.alloc(entryBytes) };
  const kind = quickestHash();
  for (let count = 0; count < 200; count++) scan(data, { hashes: Buffer.alloc(hashBytes, 1), cache }, kind);
}

warmUp();
parentPort?.on('message', (request: ThreadRequest) => {
  try {
    parentPort?.postMessage(carryOut(request));
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    parentPort?.postMessage({ error: { message, code } } satisfies Answer);
  }
});
