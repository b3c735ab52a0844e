import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import type { Runner } from '../../../../ports/runner.ts';
import type { ClaimedDevice } from '../../../../ports/volumes.ts';
import { numberOf } from '../devices/blockIdentity.ts';
import { textAt } from '../devices/sysfs.ts';
import { folderOfDevice } from './deviceUses.ts';

/** Unwritten data would otherwise fill the page cache, and hold up the writes of the guests. */
const flushEvery = 128 * MiB;
const punchMs = 600_000;

/** The kernel counts the size in units of 512 bytes, whatever the sectors of the device are. */
export const sizeOfDevice = async (number: string): Promise<number> =>
  512 * Number(await textAt(join(await folderOfDevice(number), 'size')));

/** With O_EXCL, Linux refuses a block device that is mounted or claimed in any namespace. Source: open(2). */
export async function claimDevice(runner: Runner, path: string): Promise<ClaimedDevice | undefined> {
  const file = await open(path, constants.O_RDWR | constants.O_EXCL).catch((error: NodeJS.ErrnoException) =>
    error.code === 'EBUSY' ? undefined : failed(path)(error),
  );
  if (file === undefined) return undefined;
  try {
    const found = await file.stat();
    if (!found.isBlockDevice()) throw new Error('It is no block device.');
    return opened(runner, file, path, await sizeOfDevice(numberOf(found.rdev)));
  } catch (error) {
    await file.close();
    return failed(path)(error as Error);
  }
}

function opened(runner: Runner, file: FileHandle, path: string, size: number): ClaimedDevice {
  let unflushed = 0;
  const whole = async (length: number, step: (done: number) => Promise<number>): Promise<void> => {
    for (let done = 0; done < length;) {
      const bytes = await step(done).catch(failed(path));
      if (bytes === 0) failed(path)(new Error('It has become smaller.'));
      done += bytes;
    }
  };
  const flush = (): Promise<void> => file.sync().catch(failed(path));
  return {
    size,
    read: async (offset, into) => {
      await whole(
        into.length,
        async (at) => (await file.read(into, at, into.length - at, offset + at)).bytesRead,
      );
      return into;
    },
    write: async (offset, data) => {
      await whole(
        data.length,
        async (at) => (await file.write(data, at, data.length - at, offset + at)).bytesWritten,
      );
      unflushed += data.length;
      if (unflushed < flushEvery) return;
      unflushed = 0;
      await flush();
    },
    // Unlike a discard, this succeeds only if the device guarantees zeros. Source: blkdev_fallocate in Linux.
    punch: async (offset, length) => {
      const range = [`--offset=${offset}`, `--length=${length}`];
      const argv = ['fallocate', '--punch-hole', ...range, '/proc/self/fd/3'];
      return (await runner.run(argv, { descriptor: file.fd, timeoutMs: punchMs })).code === 0;
    },
    flush,
    close: () => file.close(),
  };
}

const failed =
  (path: string) =>
  ({ message }: Error): never => {
    throw new MinimeError({
      kind: 'storage',
      message: `The device ${path} cannot be read or written.`,
      cause: message,
      remedy: 'Look for the reason in the log of the kernel: journalctl --dmesg. A thin pool may be full.',
    });
  };
