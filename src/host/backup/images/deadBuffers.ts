// V8 lets some 64 MB of dead buffers pile up, and ciphers, sockets and zstd make new ones all the time.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { MessageChannel } from 'node:worker_threads';

const { port1: nowhere } = new MessageChannel();
nowhere.close();

/** Its memory, unless it may share that with others. */
export const ownMemory = ({ buffer, length }: Uint8Array): ArrayBuffer[] =>
  buffer instanceof ArrayBuffer && length === buffer.byteLength && length > Buffer.poolSize ? [buffer] : [];

/** Frees a buffer at once. Nothing may use it afterwards. */
export function free(bytes: Uint8Array): void {
  for (const memory of ownMemory(bytes)) nowhere.postMessage(undefined, [memory]);
}

const sweptBytes = 4 * 2 ** 20;
let collect: ((options?: { type: 'minor' }) => void) | undefined;
let unswept = 0;
let sweeps = 0;

/** Tells that about so many bytes in buffers are dead. `isLongLived`: they have survived many sweeps, or are objects. */
export function sweep(bytes: number, isLongLived = false): void {
  unswept += bytes;
  if (unswept < sweptBytes) return;
  unswept = 0;
  // What was in use during two sweeps needs a full one.
  if (isLongLived || ++sweeps % 16 === 0) collector()?.();
  else collector()?.({ type: 'minor' });
}

function collector(): typeof collect {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('globalThis.gc') as typeof collect;
    // The code cache is valid only for the usual flags.
    setFlagsFromString('--no-expose-gc');
  }
  return collect;
}
