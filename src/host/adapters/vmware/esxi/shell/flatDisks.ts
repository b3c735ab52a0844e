import { posix } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { limits } from '../../../../../contract/limits.ts';
import { oneAtATime } from '../../../../../util/queue.ts';
import { settle } from '../../../../../util/time.ts';
import { parseDescriptor } from '../../../../../vmware/descriptor.ts';
import type { DiskReader, DiskWriter } from '../../../../ports/vmware.ts';
import { type ChangingDisk } from '../../../../ports/vmware.ts';
import type { Shell } from '../../ssh/shell.ts';
import { mustLieWithin } from '../../wire/areas.ts';
import { closed, failure } from '../../wire/failures.ts';
import { queuedReads } from '../../wire/queuedReads.ts';
import { must, mustBeNew, pathWord, readFile } from './files.ts';
import { type FileUse, type RemoteFile, Sftp } from './sftp.ts';

const createMs = 300_000;
const closeMs = 5000;
const readsAtOnce = 16;

/** Disks whose data is one raw file. All that are open share one channel. */
export class FlatDisks {
  readonly #shell: Shell;
  readonly #timeoutMs: number;
  readonly #inTurn = oneAtATime();
  #sftp: Sftp | undefined;
  #users = 0;

  constructor(shell: Shell, timeoutMs: number) {
    this.#shell = shell;
    this.#timeoutMs = timeoutMs;
  }

  async open(descriptor: string): Promise<DiskReader> {
    const { path, size } = await this.#extentOf(descriptor);
    const file = await this.#open(path, 'read');
    const reads = queuedReads(descriptor, readsAtOnce);
    let closing: Promise<unknown> | undefined;
    return {
      size,
      read: async (offset, length, into) => {
        mustLieWithin(size, offset, length);
        return await reads.add(async () => {
          const bytes = Buffer.allocUnsafe(length);
          await file.read(bytes, offset);
          return bytes;
        }, into);
      },
      allocated: async () => [{ start: 0, length: size }],
      close: async () => {
        reads.close();
        closing ??= settle(file.close(), closeMs);
        await closing;
      },
    };
  }

  async create(descriptor: string, size: number): Promise<DiskWriter> {
    if (!Number.isSafeInteger(size) || size <= 0 || size % 512 !== 0)
      throw new MinimeError({ kind: 'invalid-input', message: `A disk cannot have ${size} bytes.` });
    const word = pathWord(descriptor);
    const script = `${mustBeNew(word)}; vmkfstools -c ${size} -d thin ${word} >&2`;
    await must(this.#shell, `create ${descriptor}`, script, { timeoutMs: createMs });
    const extent = await this.#extentOf(descriptor);
    mustLieWithin(extent.size, 0, size);
    return await this.#writer(descriptor, { path: extent.path, size }, 'write');
  }

  async change(descriptor: string): Promise<ChangingDisk> {
    return await this.#writer(descriptor, await this.#extentOf(descriptor), 'change');
  }

  async stamp(descriptor: string): Promise<{ size: number; at: number }> {
    this.#users++;
    try {
      const sftp = await this.#inTurn(() => this.#connected());
      return await sftp.stat(descriptor.replace(/\.vmdk$/, '-flat.vmdk'));
    } finally {
      if (--this.#users === 0) this.#sftp?.close();
    }
  }

  async grow(descriptor: string, size: number): Promise<void> {
    if ((await this.#extentOf(descriptor)).size < size)
      await must(this.#shell, `extend ${descriptor}`, `vmkfstools -X ${size} ${pathWord(descriptor)} >&2`, {
        timeoutMs: createMs,
      });
  }

  /** `vmkfstools -U` needs a whole descriptor. */
  async remove(descriptor: string): Promise<void> {
    const files = [descriptor, descriptor.replace(/\.vmdk$/, '-flat.vmdk')].map(pathWord);
    await must(this.#shell, `remove ${descriptor}`, `rm -f ${files.join(' ')}`, { timeoutMs: createMs });
  }

  async #writer(
    descriptor: string,
    { path, size }: { path: string; size: number },
    use: FileUse,
  ): Promise<ChangingDisk> {
    const file = await this.#open(path, use);
    // Of all writes so far, so that `close` fails if any has.
    let writes: Promise<PromiseRejectedResult | undefined> = Promise.resolve(undefined);
    let closing: Promise<void> | undefined;
    const close = async (): Promise<void> => {
      const failed = await writes;
      await file.close();
      if (failed !== undefined) throw failed.reason as Error;
    };
    return {
      size,
      read: async (offset, length) => {
        mustLieWithin(size, offset, length);
        const bytes = Buffer.allocUnsafe(length);
        await file.read(bytes, offset);
        return bytes;
      },
      write: async (offset, bytes) => {
        if (closing !== undefined) throw closed(descriptor);
        mustLieWithin(size, offset, bytes.length);
        const written = file.write(bytes, offset);
        writes = Promise.all([writes, Promise.allSettled([written])]).then(
          ([earlier, [result]]) => earlier ?? (result.status === 'rejected' ? result : undefined),
        );
        await written;
      },
      close: () => (closing ??= close()),
    };
  }

  async #extentOf(descriptor: string): Promise<{ path: string; size: number }> {
    const { parent, extents, size, isEncrypted } = parseDescriptor(
      await readFile(this.#shell, descriptor, limits.diskDescriptor.value),
    );
    const [first] = extents;
    const file = first?.file ?? '/';
    const isFlat = extents.length === 1 && first?.offset === 0 && ['VMFS', 'FLAT'].includes(first.type);
    if (isFlat && parent === undefined && !isEncrypted && !file.includes('/'))
      return { path: `${posix.dirname(descriptor)}/${file}`, size };
    throw failure(
      'unsupported',
      `${descriptor} on ${this.#shell.name} is not a plain disk in one file.`,
      'Read a clone of it.',
      'It has a parent, is encrypted, or lies on a LUN or on vSAN.',
    );
  }

  async #open(path: string, use: FileUse): Promise<RemoteFile> {
    this.#users++;
    const leave = (): void => {
      if (--this.#users === 0) this.#sftp?.close();
    };
    try {
      const file = await (await this.#inTurn(() => this.#connected())).open(path, use);
      return { ...file, close: () => file.close().finally(leave) };
    } catch (error) {
      leave();
      throw error;
    }
  }

  async #connected(): Promise<Sftp> {
    if (this.#sftp?.isBroken === false) return this.#sftp;
    const { process, stop } = await this.#shell.open({ subsystem: 'sftp' });
    const streams = { input: process.stdin, output: process.stdout, stop };
    this.#sftp = await Sftp.over(this.#shell.name, streams, this.#timeoutMs);
    return this.#sftp;
  }
}
