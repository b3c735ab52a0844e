import { basename, dirname, join } from 'node:path';
import type { Pace } from '../../adapters/linux/ssh/ssh.ts';
import type { Runner } from '../../ports/runner.ts';
import { openRegular } from '../../util/unfollowing.ts';
import type { DiskImage } from './image.ts';
import { pacedImage } from './pacedImage.ts';
import { openChain } from './qcow2/openChain.ts';
import { openWithQemu } from './qemuImage.ts';
import { type ImageWriter, plainWriter } from './writers/imageWriter.ts';
import { OutputFile } from './writers/outputFile.ts';
import { Qcow2Writer } from './writers/qcow2Writer.ts';
import { rawWriter } from './writers/rawWriter.ts';

export interface Filling {
  size: number;
  /** A VM gets a qcow2 image as `qemu-img` makes it by default. */
  of: 'point' | 'vm';
  /** Only for a point, and only in qcow2. */
  compresses?: boolean | undefined;
}

export const isPlainQcow2 = ({ format, secret }: DiskImage): boolean =>
  format === 'qcow2' && secret === undefined;

/** Opens an image that was just made. Encrypted ones, and other formats than raw and qcow2, are left to QEMU. */
export async function fillImage(
  runner: Runner,
  image: DiskImage,
  { size, of, compresses = false }: Filling,
  pace?: Pace,
): Promise<ImageWriter> {
  const { path, format, backing } = image;
  const withQemu = () => openWithQemu(runner, image, 'r+');
  if (format !== 'raw' && !isPlainQcow2(image)) return plainWriter(pacedImage(await withQemu(), pace));
  const file = new OutputFile(await openRegular(path, 'r+'), pace);
  if (format === 'raw') return rawWriter(file, size, withQemu);
  // The tables have holes, in which nothing old may show.
  await file.resize(0).catch(async (error: unknown) => {
    await file.close();
    throw error;
  });
  // For admins who restore with qemu-img alone. Minime itself takes the backing file from the manifest.
  const named = backing && {
    name: join('..', basename(dirname(backing.path)), basename(backing.path)),
    format: backing.format,
  };
  return new Qcow2Writer(
    file,
    { size, hasSubclusters: of === 'point', backing: named, compresses },
    backing && (async () => pacedImage(await openChain(runner, backing), pace)),
  );
}
