import { link } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import type { Pace } from '../../../../adapters/linux/ssh/ssh.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { diskSteps } from '../../../../util/atomicFile.ts';
import { rename, rm, stat } from '../../../../util/files.ts';
import { isMissing } from '../../../../util/filesIfThere.ts';
import { blockBytes } from '../../blocks.ts';
import type { ImageFile } from '../../image.ts';
import { flushEvery } from '../../pacedImage.ts';
import { closeLayers, mergedMarkOf, type OpenLayer, openLayers, rawBeside } from '../presentChain.ts';
import { Qcow2File } from '../qcow2File.ts';
import { readChain } from '../readChain.ts';
import { EditedImage } from './editedImage.ts';
import { type FoldOptions, fold } from './fold.ts';
import { LockedFile } from './lockedFile.ts';
import { LowerQcow2, type Surroundings } from './lowerQcow2.ts';
import { LowerRaw } from './lowerRaw.ts';

const usualRoundBytes = 256 * MiB;

export interface Folding {
  /** Moves the overlay into the image below it, whose file then takes its place. If it rejects, it can be called again. */
  run(options: Omit<FoldOptions, 'roundBytes'> & { roundBytes?: number }): Promise<void>;
  close(): Promise<void>;
}

/**
 * Prepares to merge an overlay and the image below it, and changes nothing yet. Rejects if that is not possible. Undefined if
 * it is done already.
 */
export type OpenFolding = (overlay: ImageFile) => Promise<Folding | undefined>;

export async function openFolding(
  runner: Runner,
  overlay: ImageFile,
  pace?: Pace,
): Promise<Folding | undefined> {
  const layers = await openLayers(overlay);
  const files: LockedFile[] = [];
  const close = async (): Promise<void> => {
    await Promise.allSettled([closeLayers(layers), ...files.splice(0).map((file) => file.close())]);
  };
  try {
    const [top, below] = layers;
    const lowerPath = overlay.backing?.path ?? '';
    if (top?.path === lowerPath) {
      await close();
      return { run: () => replace(overlay.path, lowerPath), close };
    }
    if (top === undefined || below === undefined || below.path !== lowerPath) {
      await close();
      // The folder of the lower image is about to go, so nothing that is read may lie in it or be on its way there.
      const isNeeded = layers.some(({ path }) => dirname(path) === dirname(lowerPath));
      if (isNeeded || (await exists(mergedMarkOf(lowerPath)))) throw unfinished(lowerPath);
      await rm(mergedMarkOf(overlay.path), { force: true });
      return undefined;
    }
    for (const { path, format, tables } of layers)
      if (format === 'qcow2' && tables === undefined) throw foreign(path);
    const upper = await LockedFile.open(runner, top.path, pace);
    files.push(upper);
    const lower = await LockedFile.open(runner, below.path, pace);
    files.push(lower);
    return {
      run: async ({ roundBytes = pace === undefined ? usualRoundBytes : flushEvery, ...options }) => {
        await rm(mergedMarkOf(top.path), { force: true });
        const into =
          below.format === 'raw'
            ? new LowerRaw(lower)
            : new LowerQcow2(await edited(lower), surroundings(overlay, layers));
        await fold(await edited(upper), into, { ...options, roundBytes });
        await options.mustGoOn();
        if (below.format === 'qcow2') await diskSteps.writeAndFlush(mergedMarkOf(top.path), Buffer.alloc(0));
        // File servers rename no file that is open, or not in one step.
        await close();
        await (below.format === 'raw' ? moveRaw(below.path, top.path) : replace(top.path, below.path));
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

async function edited(file: LockedFile): Promise<EditedImage> {
  const image = await Qcow2File.from(file.path, file.handle);
  if (image === undefined) throw foreign(file.path);
  return new EditedImage(file, image);
}

const surroundings = (overlay: ImageFile, layers: readonly OpenLayer[]): Surroundings => ({
  sizeBelow: layers[2]?.size ?? 0,
  readBlock: async (block: number): Promise<Buffer> => {
    const [now, data] = [await openLayers(overlay), Buffer.alloc(blockBytes)];
    try {
      await readChain(now, block, data);
      return data;
    } finally {
      await closeLayers(now);
    }
  },
});

/** With a link, `qemu-img` can read the chain at every moment. Without, not until the overlays above name the new file. */
async function moveRaw(from: string, overlay: string): Promise<void> {
  const to = rawBeside(overlay);
  await link(from, to).catch(() => rename(from, to));
  await diskSteps.flushFolder(dirname(overlay));
}

async function replace(overlay: string, lower: string): Promise<void> {
  await diskSteps.flushFolder(dirname(overlay));
  await rename(lower, overlay).catch((error: NodeJS.ErrnoException) => {
    throw ['ENOENT', 'EACCES', 'EBUSY'].includes(error.code ?? '') ? notReplaced(overlay, error) : error;
  });
  await diskSteps.flushFolder(dirname(overlay));
  await rm(mergedMarkOf(overlay), { force: true });
}

const exists = (path: string): Promise<boolean> =>
  stat(path).then(
    () => true,
    (error: unknown) => (isMissing(error) ? false : Promise.reject(error)),
  );

const notReplaced = (path: string, error: Error): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${path} cannot be replaced now. Its restore point can be read all the same.`,
    cause: 'A file server refuses that while a restore or another program has the file open.',
    remedy: 'The next backup finishes the merge.',
    details: String(error),
  });

const unfinished = (path: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${dirname(path)} is not merged yet, because the merge of the point before it is not finished.`,
    remedy: 'The next backup finishes both.',
  });

const foreign = (path: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${path} is damaged, or another program has rewritten it, so it cannot be merged.`,
    remedy:
      'Make a full backup of the VM. The old restore points then go when none of them is kept any more.',
  });
