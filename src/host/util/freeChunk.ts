import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { MessageChannel, type MessagePort } from 'node:worker_threads';

const leastBytes = 8192;
const together = 32;
const used: ArrayBuffer[] = [];
let nowhere: MessagePort | undefined;

/**
 * Frees a chunk of disk data that nobody reads any more. V8 would let 32 MB of them pile up, and with a heap as small as ours
 * search all of it several times a second. Only sockets make new memory for each chunk.
 */
export function freeChunk(from: Readable, { buffer, length }: Buffer): void {
  if (length <= leastBytes || length !== buffer.byteLength || !(from instanceof Socket)) return;
  if (used.push(buffer as ArrayBuffer) < together) return;
  if (nowhere === undefined) {
    nowhere = new MessageChannel().port1;
    nowhere.close();
  }
  // A closed port still takes the memory over, and drops it (HTML standard, "message port post message steps").
  nowhere.postMessage(null, used.splice(0));
}
