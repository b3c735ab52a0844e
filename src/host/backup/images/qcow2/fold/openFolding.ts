import { link } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import type { Pace } from '../../../../adapters/linux/ssh/ssh.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { diskSteps } from '../../../../util/atomicFile.ts';
import { rename } from '../../../../util/files.ts';
import { blockBytes } from '../../blocks.ts';
import type { ImageFile } from '../../image.ts';
import { flushEvery } from '../../pacedImage.ts';
import { closeLayers, type OpenLayer, openLayers, rawBeside } from '../presentChain.ts';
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
    await Promise.allSettled([closeLayers(layers), ...files.map((file) => file.close())]);
  };
  try {
    const [top, below] = layers;
    if (top === undefined || below === undefined || below.path !== overlay.backing?.path) {
      await close();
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
        const into =
          below.format === 'raw'
            ? new LowerRaw(lower)
            : new LowerQcow2(await edited(lower), surroundings(overlay, layers));
        await fold(await edited(upper), into, { ...options, roundBytes });
        await options.mustGoOn();
        await (below.format === 'raw' ? moveRaw(below.path, top.path) : rename(below.path, top.path));
        await diskSteps.flushFolder(dirname(top.path));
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
}

const foreign = (path: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${path} is damaged, or another program has rewritten it, so it cannot be merged.`,
    remedy:
      'Make a full backup of the VM. The old restore points then go when none of them is kept any more.',
  });
