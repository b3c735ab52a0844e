import { type FileHandle, lstat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { isMissing } from '../../../util/filesIfThere.ts';
import { openRegular } from '../../../util/unfollowing.ts';
import type { ImageFile } from '../image.ts';
import { Qcow2File } from './qcow2File.ts';
import type { Layer } from './readChain.ts';

/** A merge may end between the opening of two files, but hardly twice. */
const tries = 3;

export interface OpenLayer extends Layer, Pick<ImageFile, 'format'> {}

/** The raw image that replaces an overlay once that is merged into a raw one. */
export const rawBeside = (path: string): string => path.replace(/\.qcow2$/, '.raw');

/**
 * This empty file says that the image below holds all of an overlay, and only has to be renamed over it. Linux's client of
 * SMB removes the target of a rename that fails because someone has it open.
 */
export const mergedMarkOf = (overlay: string): string => `${overlay}.merged`;

export const closeLayers = async (layers: readonly { file: FileHandle }[]): Promise<void> =>
  void (await Promise.allSettled(layers.map(({ file }) => file.close())));

/**
 * Opens the images of a chain, the topmost first, although some may have been merged since its manifests were read. A header
 * is asked only whether a missing image is still needed: it never leads to a file.
 */
export async function openLayers(top: ImageFile): Promise<OpenLayer[]> {
  for (let count = 1; ; count++) {
    const layers: OpenLayer[] = [];
    try {
      for (let image: ImageFile | undefined = top; image !== undefined; image = image.backing) {
        const layer = await openUnlessMerged(image, layers.at(-1));
        if (layer !== undefined) layers.push(layer);
        if (layer?.format === 'raw') break;
      }
      return layers;
    } catch (error) {
      await closeLayers(layers);
      if (!isMissing(error) || count === tries) throw error;
    }
  }
}

async function openUnlessMerged(image: ImageFile, above: Layer | undefined): Promise<OpenLayer | undefined> {
  const unlessMissing = (error: unknown): undefined => {
    if (!isMissing(error)) throw error;
  };
  const mayBeRaw = image.format === 'qcow2' && image.backing !== undefined;
  const raw = mayBeRaw
    ? await openLayer({ path: rawBeside(image.path), format: 'raw' }).catch(unlessMissing)
    : undefined;
  try {
    return raw ?? (await openLayer(image));
  } catch (error) {
    if (!isMissing(error)) throw error;
    if (above?.tables !== undefined && !names(above.tables, image)) return undefined;
    if (mayBeRaw && (await lstat(mergedMarkOf(image.path)).catch(unlessMissing)) !== undefined)
      return undefined;
    throw error;
  }
}

/** True if the header names an image of the same restore point. */
export const names = ({ header: { backing } }: Qcow2File, { path }: ImageFile): boolean =>
  backing !== undefined && basename(dirname(backing.name)) === basename(dirname(path));

async function openLayer({ path, format }: ImageFile): Promise<OpenLayer> {
  const file = await openRegular(path, 'r');
  try {
    const tables = format === 'qcow2' ? await Qcow2File.from(path, file) : undefined;
    return { path, format, file, tables, size: tables?.header.size ?? (await file.stat()).size };
  } catch (error) {
    await file.close();
    throw error;
  }
}

export const chainOf = ([top, ...below]: readonly Pick<OpenLayer, 'path' | 'format'>[]):
  | ImageFile
  | undefined => top && { path: top.path, format: top.format, backing: chainOf(below) };

/** The chain without the images that have been merged. */
export async function presentChain(top: ImageFile): Promise<ImageFile> {
  if (top.backing === undefined) return top;
  const layers = await openLayers(top);
  await closeLayers(layers);
  return chainOf(layers) ?? top;
}
