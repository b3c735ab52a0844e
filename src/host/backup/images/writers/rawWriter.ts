import type { Image } from '../image.ts';
import { spansOf } from '../jobs/job.ts';
import { type ImageWriter, writeZeros } from './imageWriter.ts';
import type { OutputFile } from './outputFile.ts';

/** Cleared blocks become holes. Node cannot punch those, so `openPuncher` opens the file with QEMU for the first one. */
export function rawWriter(file: OutputFile, size: number, openPuncher: () => Promise<Image>): ImageWriter {
  let puncher: Promise<Image> | undefined;
  const punch: Image['write'] = async (offset, zeros) => {
    puncher ??= openPuncher();
    await (await puncher).write(offset, zeros);
  };
  return {
    size,
    read: (offset, length) => file.read(offset, Buffer.allocUnsafe(length)),
    put: async (job) => {
      await file.write(job.data, spansOf(job));
      await writeZeros(punch, job);
    },
    flush: () => file.flush(),
    close: async () => {
      await file.close();
      await (await puncher)?.close();
    },
  };
}
