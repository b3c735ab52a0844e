import type { Runner } from '../../../ports/runner.ts';
import { blockBytes, blockCount } from '../blocks.ts';
import type { Image, ImageFile } from '../image.ts';
import { openImage } from '../qemuImage.ts';
import { chainOf, closeLayers, openLayers } from './presentChain.ts';
import { BadImage } from './qcow2File.ts';
import { allocationOf, readChain } from './readChain.ts';

/**
 * Opens a disk of a restore point for reading. While a point below it is merged, a read may return wrong data or fail: who
 * reads must compare it with the hashes, and open the disk again if it differs.
 */
export async function openChain(runner: Runner, top: ImageFile): Promise<Image> {
  if (top.format === 'raw') return await openImage(runner, top, 'r');
  const layers = await openLayers(top);
  // An admin may have converted an image, or it is damaged. QEMU can read the one, and say what is wrong with the other.
  if (layers.some(({ format, tables }) => format === 'qcow2' && tables === undefined)) {
    await closeLayers(layers);
    return await openImage(runner, chainOf(layers) ?? top, 'r');
  }
  return {
    size: layers[0]?.size ?? 0,
    read: async (offset, length, into) => {
      const before = offset % blockBytes;
      const data =
        (before === 0 ? into?.subarray(0, length) : undefined) ?? Buffer.allocUnsafe(before + length);
      await readChain(layers, Math.floor(offset / blockBytes), data).catch((error: NodeJS.ErrnoException) => {
        // NFS says that of a file which a merge on another host has replaced.
        if (error.code !== 'ESTALE' || top.backing === undefined) throw error;
        throw new BadImage(top.path, 'a file of its chain was replaced while it was read');
      });
      return data.subarray(before);
    },
    allocation: (offset, length) => allocationOf(layers, offset / blockBytes, blockCount(length)),
    write: () => Promise.reject(new Error('A restore point cannot be written to.')),
    flush: async () => undefined,
    close: () => closeLayers(layers),
  };
}
