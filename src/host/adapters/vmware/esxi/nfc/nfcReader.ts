import pLimit from 'p-limit';
import { toErrorInfo } from '../../../../../contract/errors.ts';
import { limits } from '../../../../../contract/limits.ts';
import { oneAtATime } from '../../../../../util/queue.ts';
import type { Area, DiskReader } from '../../../../ports/vmware.ts';
import { append, inParts, mustLieWithin } from '../../wire/areas.ts';
import { closed, failure } from '../../wire/failures.ts';
import type { Link } from './messages.ts';
import { NfcDisk, Refusal } from './nfcDisk.ts';

const largestRead = 2 ** 20;
/** A host allows 32 for all its connections, and four backups may run at once. */
const readsInFlight = 8;
const chunk = 2 ** 16;
const chunksAtOnce = 2 ** 17;

export interface NfcOptions {
  service: string;
  timeoutMs: number;
  /** With a new ticket each time. */
  connect(): Promise<{ link: Link; version: number }>;
}

async function openDisk(file: string, options: NfcOptions, wantsLargeBuffers = true): Promise<NfcDisk> {
  const { link, version } = await options.connect();
  const disk = new NfcDisk(link, file, options);
  // Much faster on slow storage, but the host may not have the memory.
  const buffer = wantsLargeBuffers && version >= 3 ? largestRead : 0;
  try {
    await disk.open(version, buffer);
    return disk;
  } catch (error) {
    // It is not known which message a host refuses then, or whether it hangs up.
    const isRefused = error instanceof Refusal || toErrorInfo(error).kind === 'unreachable';
    if (buffer === 0 || !isRefused) throw error;
    return await openDisk(file, options, false);
  }
}

async function allocatedOn(disk: NfcDisk): Promise<Area[]> {
  const areas: Area[] = [];
  const chunks = Math.floor(disk.size / chunk);
  for (let first = 0; first < chunks; first += chunksAtOnce) {
    const count = Math.min(chunksAtOnce, chunks - first);
    const bitmap = await disk.allocation(first * chunk, chunk, count);
    for (let index = 0; index < count; index++) {
      if ((((bitmap[index >> 3] ?? 0) >> (index & 7)) & 1) === 1)
        append(areas, { start: (first + index) * chunk, length: chunk });
    }
    if (areas.length > limits.vmwareAreas.value) return [{ start: 0, length: disk.size }];
  }
  // The host tells only about whole chunks.
  if (chunks * chunk < disk.size)
    append(areas, { start: chunks * chunk, length: disk.size - chunks * chunk });
  return areas;
}

/** A connection that is lost fails the reads on it. The next read makes a new one: hosts close idle connections. */
export async function openNfcReader(file: string, options: NfcOptions): Promise<DiskReader> {
  let disk = await openDisk(file, options);
  const { size, sector } = disk;
  const inFlight = pLimit(readsInFlight);
  const inTurn = oneAtATime();
  let isClosed = false;
  // Reads share one attempt. Otherwise each would wait for a dead host in turn.
  let attempt: Promise<NfcDisk> | undefined;
  const current = (): Promise<NfcDisk> =>
    (attempt ??= inTurn(async () => {
      if (disk.isBroken && !isClosed) disk = await openDisk(file, options);
      if (isClosed) throw closed(options.service);
      if (disk.size === size) return disk;
      throw failure('conflict', `${file} has changed its size while it was read.`, 'Try again.');
    }).finally(() => {
      attempt = undefined;
    }));
  return {
    size,
    async read(offset, length, into) {
      mustLieWithin(size, offset, length);
      const start = offset - (offset % sector);
      const whole = Math.ceil((offset + length) / sector) * sector - start;
      const bytes =
        into !== undefined && into.length >= whole ? into.subarray(0, whole) : Buffer.allocUnsafe(whole);
      const open = await current();
      await inParts(bytes, largestRead, (part, at) => inFlight(() => open.read(part, start + at)));
      return bytes.subarray(offset - start, offset - start + length);
    },
    async allocated() {
      const open = await current();
      return await allocatedOn(open).catch((error: unknown) => {
        if (error instanceof Refusal) return [{ start: 0, length: size }];
        throw error;
      });
    },
    close() {
      isClosed = true;
      return inTurn(() => disk.close(closed(options.service)));
    },
  };
}
