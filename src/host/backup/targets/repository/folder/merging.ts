import { basename, dirname, join } from 'node:path';
import { pointNameSchema } from '../../../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import { diskSteps, writeAtomically } from '../../../../util/atomicFile.ts';
import { open, rename, rm, stat } from '../../../../util/files.ts';
import { isMissing, namesIn } from '../../../../util/filesIfThere.ts';
import { blockBytes } from '../../../images/blocks.ts';
import { nameRawBacking } from '../../../images/qcow2/fold/nameRawBacking.ts';
import type { Folding, OpenFolding } from '../../../images/qcow2/fold/openFolding.ts';
import { rawBeside } from '../../../images/qcow2/presentChain.ts';
import { removeCaches } from '../images/fingerprintCache.ts';
import { type Merging, partManifest, type StoredDisk } from '../repository.ts';
import { newFolder, removeLeftovers } from './leftovers.ts';
import { readMarker } from './place.ts';

/** A quota, or another writer, may leave less room than the file system reports. */
const smallerRounds = [4 * MiB, blockBytes];

/** `repository`: its folder. */
export const mergingIn = (repository: string, openFolding: OpenFolding): Merging => ({
  fold: async ({ uuid, name }, disks, { signal, onProgress }) => {
    await readMarker(repository);
    const home = join(repository, uuid);
    const deleted = join(home, name);
    const foldings: Folding[] = [];
    await whileOnlyWriter(home, async (mustGoOn) => {
      try {
        for (const { image } of disks) {
          if (dirname(image.backing?.path ?? '') !== deleted) throw notBelow(name, image.path);
          const folding = await openFolding(image);
          if (folding !== undefined) foldings.push(folding);
        }
        await markDeleted(deleted, disks);
        for (const [index, folding] of foldings.entries()) {
          const onShare = (share: number): void => onProgress((index + share) / foldings.length);
          await inRoundsThatFit(home, folding, { signal, mustGoOn, onProgress: onShare });
        }
      } finally {
        for (const folding of foldings) await folding.close();
      }
    });
    return { nowRaw: await adoptRawImages(home, disks) };
  },
  revise: async ({ uuid, name }, manifest, { before, after }) => {
    const folder = join(repository, uuid, name);
    // Two files cannot be replaced at once, so the signatures of both manifests hold meanwhile.
    await writeAtomically(join(folder, 'manifest.hmac'), `${after}\n${before}\n`);
    await writeAtomically(join(folder, 'manifest.json'), manifest);
    await writeAtomically(join(folder, 'manifest.hmac'), `${after}\n`);
    const files = await namesIn(folder);
    for (const file of files)
      if (file.endsWith('.qcow2') && files.includes(rawBeside(file))) await rm(join(folder, file));
  },
});

/**
 * Whoever writes for this VM next removes the file that stands for this merge, as it does any leftover. So a merge whose host
 * has stood still for minutes, and has lost its turn, writes no more.
 */
async function whileOnlyWriter(
  home: string,
  work: (mustGoOn: () => Promise<void>) => Promise<void>,
): Promise<void> {
  await removeLeftovers(home);
  const token = newFolder(home);
  // An empty file needs no room.
  await (await open(token, 'wx', 0o600)).close();
  try {
    await work(async () => {
      // Unlike `stat`, opening it makes an NFS client ask the server.
      const file = await open(token, 'r').catch((error: unknown) =>
        Promise.reject(isMissing(error) ? overtaken() : error),
      );
      await file.close();
    });
  } finally {
    await rm(token, { force: true });
  }
}

/** From then on it is no restore point any more. What else it had makes room for the first round. */
async function markDeleted(folder: string, heirs: readonly StoredDisk[]): Promise<void> {
  const files = await namesIn(folder);
  if (files.includes('manifest.json'))
    await rename(join(folder, 'manifest.json'), join(folder, partManifest));
  await diskSteps.flushFolder(folder);
  const needed = [
    'manifest.json',
    partManifest,
    ...heirs.map(({ image }) => basename(image.backing?.path ?? '')),
  ];
  for (const file of files)
    if (!needed.includes(file))
      await rm(join(folder, file), { recursive: true, force: true }).catch(() => undefined);
}

async function inRoundsThatFit(
  home: string,
  folding: Folding,
  options: Parameters<Folding['run']>[0],
): Promise<void> {
  for (const roundBytes of [undefined, ...smallerRounds]) {
    try {
      return await folding.run(roundBytes === undefined ? options : { ...options, roundBytes });
    } catch (error) {
      const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
      if (!isFull || roundBytes === smallerRounds.at(-1)) throw error;
      if (roundBytes !== undefined) await removeCaches(home, []);
    }
  }
}

/** Resolves with the disks whose overlay was merged into a raw image. */
async function adoptRawImages(home: string, disks: readonly StoredDisk[]): Promise<string[]> {
  const nowRaw: string[] = [];
  for (const { target, image } of disks) {
    const raw = await stat(rawBeside(image.path)).catch((error: unknown) =>
      isMissing(error) ? undefined : Promise.reject(error),
    );
    if (raw === undefined) continue;
    nowRaw.push(target);
    for (const point of await namesIn(home)) {
      if (!pointNameSchema.safeParse(point).success) continue;
      await nameRawBacking(join(home, point, `${target}.qcow2`), image).catch((error: unknown) => {
        if (!isMissing(error)) throw error;
      });
    }
  }
  return nowRaw;
}

const notBelow = (name: string, path: string): MinimeError =>
  new MinimeError({ kind: 'invalid-input', message: `${path} does not build on the restore point ${name}.` });

const overtaken = (): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: 'Another host has started to write restore points of this VM, so this merge has stopped.',
    cause: 'This one could not reach the repository for minutes.',
    remedy: 'Check the connection to the repository. The next backup finishes the merge.',
  });
