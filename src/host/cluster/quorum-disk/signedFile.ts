import { join } from 'node:path';
import { z } from 'zod';
import { readStored, replaceStored } from '../../../contract/stored/stored.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { readBounded, tooBig } from '../../util/readBounded.ts';
import { withRoom } from './room.ts';
import { type SealedKind, seal, unseal } from './signed.ts';

/** What is needed to read and write the signed files of a quorum disk. */
export interface DiskKey {
  /** Mount point. */
  folder: string;
  /** The host whose quorum disk it is. */
  home: string;
  clusterId: string;
  key: Buffer;
  /** Set if the folder is on this host's system disk, and only holds files of the same kind. */
  isLocal?: true;
}

/**
 * A disk that may be written. Only `commit` in `store/homeState.ts` hands one out, so that no change is left
 * on one host alone without its author knowing.
 */
export interface WritableDisk extends DiskKey {
  isWritable: true;
}

/** `missing`: there is no file. `tampered`, `unreadable`: there is one, but it is not trusted. */
export type Found<T> =
  | { state: 'good'; value: T }
  | { state: 'missing' }
  | { state: 'tampered' | 'unreadable'; cause: string; isNewer?: true };

const bodySchema = z.looseObject({ clusterId: z.string(), home: z.string(), value: z.unknown() });

/** Rejects only if the disk cannot be read at all. */
export async function readSigned<T>(
  disk: DiskKey,
  name: string,
  kind: SealedKind,
  schema: z.ZodType<T>,
): Promise<Found<T>> {
  const opened = await openSigned(disk, name, kind);
  if (opened.state !== 'good') return opened;
  const found = readStored(opened.value.value, schema);
  if (found.state === 'good') return found;
  if (found.state === 'damaged')
    return { state: 'unreadable', cause: `It cannot be understood. ${found.cause}` };
  return { state: 'unreadable', cause: `It was written by a newer Minime. ${found.cause}`, isNewer: true };
}

/** The body of the file, if it is signed and belongs on this disk. */
async function openSigned(
  disk: DiskKey,
  name: string,
  kind: SealedKind,
): Promise<Found<z.infer<typeof bodySchema>>> {
  let bytes: Buffer | undefined;
  try {
    bytes = await readBounded(join(disk.folder, name));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { state: 'missing' };
    throw error;
  }
  if (bytes === undefined) return { state: 'unreadable', cause: tooBig };
  const opened = unseal(kind, bytes.toString('utf8'), disk.key);
  if (opened.state !== 'good') return opened;
  const body = bodySchema.safeParse(opened.body).data;
  return body?.clusterId === disk.clusterId && body.home === disk.home
    ? { state: 'good', value: body }
    : { state: 'tampered', cause: `It is not that of ${disk.home}.` };
}

/**
 * Atomic: if it rejects, the old content remains. Keeps unknown fields, and rejects with `NewerError`. The caller
 * must hold the lock for this file.
 */
export async function writeSigned<T>(
  disk: WritableDisk,
  name: string,
  kind: SealedKind,
  schema: z.ZodType<T>,
  value: T,
): Promise<void> {
  const temporary = join(disk.folder, `.${name}.new`);
  // A file that cannot be read is replaced.
  const before = await openSigned(disk, name, kind).catch(() => undefined);
  const { clusterId, home } = disk;
  const old = before?.state === 'good' ? before.value : undefined;
  const what = `${name} on the quorum disk of ${home}`;
  const body = { ...old, clusterId, home, value: replaceStored(old?.value, schema, value, what) };
  const text = `${seal(kind, body, disk.key)}\n`;
  await withRoom(disk.folder, () => writeAtomically(join(disk.folder, name), text, { temporary }));
}
