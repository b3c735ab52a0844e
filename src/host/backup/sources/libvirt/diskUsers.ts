import { readFile, stat, statfs } from 'node:fs/promises';
import { withTimeout } from '../../../../util/time.ts';
import { localFileSystems } from '../fileSystems.ts';

/** Each QEMU that reads an image locks this byte of it. */
const readerByte = 100;
const answerMs = 5000;

/** True if exactly one QEMU has this file or device open, by whatever path. False if that cannot be known. */
export const hasOneUser = (path: string, isSingleHost: boolean): Promise<boolean> =>
  withTimeout(usersOf(path, isSingleHost), answerMs, { message: `${path} does not answer.` }).then(
    (users) => users === 1,
    () => false,
  );

async function usersOf(path: string, isSingleHost: boolean): Promise<number | undefined> {
  const file = await stat(path, { bigint: true });
  // In a cluster, a failover may bring another user of a device here at any time.
  const isLocal = file.isBlockDevice()
    ? isSingleHost
    : Object.values(localFileSystems).includes((await statfs(path)).type);
  if (!isLocal) return undefined;
  // By the inode alone, since Btrfs shows another device there. That can only count too many.
  const locks = (await readFile('/proc/locks', 'utf8')).matchAll(
    new RegExp(`:${file.ino} (\\d+) (\\d+)$`, 'gm'),
  );
  return [...locks].filter(([, first, last]) => Number(first) <= readerByte && readerByte <= Number(last))
    .length;
}
