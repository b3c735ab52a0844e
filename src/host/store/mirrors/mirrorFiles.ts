import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { nodeNameSchema } from '../../../contract/deployment/deployment.ts';
import { MinimeError } from '../../../contract/errors.ts';
import {
  type DispatchCallParams,
  type DispatchCallResult,
} from '../../../contract/host-api/dispatchProtocol.ts';
import { keptDisksFolder } from '../../../contract/hostPaths.ts';
import { NewerError } from '../../../contract/stored/stored.ts';
import { ballotSchema } from '../../../contract/vm/copies.ts';
import { MiB } from '../../../util/units.ts';
import { seal } from '../../cluster/quorum-disk/signed.ts';
import { clusterHosts, configOf, type Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, readFile, rename, rm } from '../../util/files.ts';
import { namesIn, readIfExists } from '../../util/filesIfThere.ts';
import { isHigher, noBallot } from '../register/entry.ts';
import { openWhole } from '../signedBody.ts';

/*
 * This host's mirror of each copied quorum disk, in a cluster without shared storage. A mirror is a folder
 * with a signed list of the disk's files, and each file under its SHA-256. Each mount of the disk has a
 * ballot, which ranks it above earlier mounts, and whose random `writer` identifies it.
 */

/**
 * A relative path on a quorum disk. None of its parts begins with a dot, so it cannot lead out of the disk.
 */
const diskPath = z
  .string()
  .max(500)
  .regex(/^[^./\0\\][^/\0\\]*(\/[^./\0\\][^/\0\\]*)*$/);

const listSchema = z.object({
  format: z.literal(1),
  home: nodeNameSchema,
  /** A holder with a lower ballot is refused. */
  promised: ballotSchema,
  /**
   * The state of the disk. `ballot` is that of the mount which wrote it, and `number` counts the changes
   * since that mount. `files` has the SHA-256 of each file, by path.
   */
  content: z
    .object({
      ballot: ballotSchema,
      number: z.number().int(),
      files: z.record(diskPath, z.hash('sha256')),
      syncedAt: z.number().nullable(),
    })
    .optional(),
});
export type MirrorList = z.infer<typeof listSchema>;
export type DiskContent = NonNullable<MirrorList['content']>;

/** True if `one` is later than `other`: by its number within one mount, and otherwise by its ballot. */
export function isLaterContent(one: DiskContent | undefined, other: DiskContent | undefined): boolean {
  if (one === undefined) return false;
  if (other === undefined) return true;
  const isSameMount = one.ballot.writer === other.ballot.writer;
  return isSameMount ? one.number > other.number : isHigher(one.ballot, other.ballot);
}

/** One call stores at most this many bytes of files, unless a single file is larger. */
export const mostAtOnce = 2 * MiB;

export const nameOfContent = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

export const mirrorsFolder = async (host: Host): Promise<string> =>
  join(host.paths.state, 'disk-copies', encodeURIComponent((await configOf(host)).clusterId));

const folderOf = async (host: Host, home: string): Promise<string> => join(await mirrorsFolder(host), home);
const listName = 'list.json';

export const signMirrorList = async (host: Host, list: MirrorList): Promise<string> =>
  seal('disk-copy', list, await host.clusterKey());

/**
 * Checks the signature of a mirror's list, and parses it. Undefined if the list is missing, damaged or that
 * of another disk. Rejects with `NewerError` if it needs a newer release.
 */
export async function openMirrorList(
  host: Host,
  home: string,
  signed: string | undefined,
): Promise<MirrorList | undefined> {
  if (signed === undefined) return undefined;
  const found = openWhole('disk-copy', signed, await host.clusterKey(), listSchema);
  if (found.state === 'newer') throw new NewerError(`The copy of the quorum disk of ${home}`, found.cause);
  return found.state === 'good' && found.value.home === home ? found.value : undefined;
}

/**
 * Stores a holder's ballot and any content in this host's mirror, unless the mirror has promised a higher
 * ballot. The list changes only once all files of the content are here. Until then, `lacking` names the files
 * to send. A call without content gets the mirror's list back as `signed`.
 */
export async function storeInMirror(
  host: Host,
  { home, signed, files }: DispatchCallParams<'diskCopy.store'>,
): Promise<DispatchCallResult<'diskCopy.store'>> {
  const sent = await openMirrorList(host, home, signed);
  if (sent === undefined || (await clusterHosts(host))?.hosts.includes(home) !== true)
    throw new MinimeError({
      kind: 'not-permitted',
      message: `That is no copy of a quorum disk of this cluster.`,
    });
  const folder = await folderOf(host, home);
  const store = async (): Promise<DispatchCallResult<'diskCopy.store'>> => {
    const text = await readIfExists(join(folder, listName));
    const own = await openMirrorList(host, home, text);
    if (isHigher(own?.promised ?? noBallot, sent.promised))
      return { isOutvoted: true, lacking: [], signed: text };
    const content = isLaterContent(sent.content, own?.content) ? sent.content : own?.content;
    const needed = new Set(Object.values(content?.files ?? {}));
    await storeNeededFiles(folder, files, needed);
    const there = new Set(await namesIn(folder));
    const isOnlyBallot = sent.content === undefined;
    const lacking = isOnlyBallot ? [] : [...needed].filter((name) => !there.has(name));
    if (lacking.length > 0) return { isOutvoted: false, lacking };
    // This write makes the new content the mirror's. The files of the old content are deleted only
    // afterwards.
    const next = await signMirrorList(host, { ...own, ...sent, content });
    if (next !== text) await writeAtomically(join(folder, listName), next);
    for (const name of there)
      if (name !== listName && !needed.has(name)) await rm(join(folder, name), { force: true });
    return { isOutvoted: false, lacking, signed: isOnlyBallot ? next : undefined };
  };
  return await host.exclusively(`mount-${home}.copy`, store, 10);
}

/** Stores those of the files, which come in base64, whose hashes are `needed`. */
async function storeNeededFiles(
  folder: string,
  files: readonly string[],
  needed: ReadonlySet<string>,
): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const file of files) {
    const bytes = Buffer.from(file, 'base64');
    const name = nameOfContent(bytes);
    if (needed.has(name)) await writeAtomically(join(folder, name), bytes);
  }
}

/** With these codes, the kernel says that a file is missing, or that the disk has lost it. */
const lastingErrors: ReadonlySet<unknown> = new Set(['ENOENT', 'EIO', 'EBADMSG', 'EUCLEAN']);

/**
 * Reads a file of this host's mirror. Undefined if it is missing, lost or damaged. A damaged file is
 * deleted, so that the holder sends it again.
 */
export async function storedDiskFile(host: Host, home: string, name: string): Promise<Buffer | undefined> {
  const path = join(await folderOf(host, home), name);
  const bytes = await readFile(path).catch((error: unknown) => {
    const isLostForGood = lastingErrors.has((error as NodeJS.ErrnoException).code);
    if (isLostForGood) return undefined;
    // The file may be intact after any other error, such as a lack of memory. It must not count as lost:
    // if no other mirror has the file, a mount of the quorum disk would go on with an empty file instead.
    throw error;
  });
  if (bytes === undefined) return undefined;
  const isIntact = nameOfContent(bytes) === name;
  if (isIntact) return bytes;
  await rm(path, { force: true });
  return undefined;
}

/**
 * Deletes this host's mirror of the quorum disk of a removed host, because the next host of that name must
 * not get its VMs. With `keepsFiles`, the files are first saved in a plain folder for an admin. Safe to
 * repeat. While the cluster is being changed with its engine stopped, another host may still have that name.
 */
export async function forgetMirror(host: Host, home: string, keepsFiles: boolean): Promise<void> {
  const { nodeName, unfinishedChange } = await configOf(host);
  const isListed = (await clusterHosts(host))?.hosts.includes(home) !== false;
  const mayBeListed = async (): Promise<boolean> =>
    home !== nodeName && unfinishedChange !== undefined && (await host.engine.state()).engine === 'stopped';
  if (!nodeNameSchema.safeParse(home).success || (isListed && !(await mayBeListed())))
    throw new MinimeError({ kind: 'conflict', message: `${home} has not been removed from this cluster.` });
  const folder = await folderOf(host, home);
  if (keepsFiles) await keepFiles(host, home, folder);
  await rm(folder, { recursive: true, force: true });
}

/**
 * Saves the files of a mirror under their paths on the quorum disk. A file that is damaged, or whose path was
 * lost with the list, may still be the only trace of a VM, so it goes to `unchecked`. `missing.txt` names the
 * files that were not found.
 */
async function keepFiles(host: Host, home: string, folder: string): Promise<void> {
  // A file that cannot be read is not lost: it is moved to `unchecked` below.
  const read = (name: string): Promise<Buffer | undefined> =>
    readFile(join(folder, name)).catch(() => undefined);
  const placeFor = async (...path: string[]): Promise<string> => {
    const kept = join(host.paths.state, keptDisksFolder, home, ...path);
    await mkdir(dirname(kept), { recursive: true, mode: 0o700 });
    return kept;
  };
  const list = await openMirrorList(host, home, (await read(listName))?.toString());
  const hashByPath = new Map(Object.entries(list?.content?.files ?? {}));
  const missing = new Set(hashByPath.keys());
  for (const name of await namesIn(folder)) {
    if (name === listName && list !== undefined) continue;
    const bytes = await read(name);
    const hash = bytes && nameOfContent(bytes);
    // Files with the same content share one file in the mirror.
    const paths = [...missing].filter((path) => hashByPath.get(path) === hash);
    if (bytes === undefined || paths.length === 0) {
      await rename(join(folder, name), await placeFor('unchecked', name));
      continue;
    }
    for (const path of paths) {
      await writeAtomically(await placeFor(path), bytes);
      missing.delete(path);
    }
  }
  // An earlier host of this name may have left a `missing.txt` here. Its other paths stay listed.
  const missingFile = join(host.paths.state, keptDisksFolder, home, 'missing.txt');
  const earlier = (await readIfExists(missingFile))?.split('\n') ?? [];
  const lost = [...earlier.filter((path) => path !== '' && !hashByPath.has(path)), ...missing];
  if (lost.length === 0) await rm(missingFile, { force: true });
  else await writeAtomically(await placeFor('missing.txt'), `${lost.join('\n')}\n`);
}
