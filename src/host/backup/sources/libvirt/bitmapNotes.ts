import { join } from 'node:path';
import { z } from 'zod';
import type { Host } from '../../../host.ts';
import { writeUntilReboot } from '../../../util/atomicFile.ts';
import { rm } from '../../../util/files.ts';
import { namesIn, readJsonIfExists } from '../../../util/filesIfThere.ts';

const noteSchema = z.object({
  /** libvirt's ID of the run of the VM in which the bitmaps were added. */
  run: z.string(),
  /** True if images have a bitmap of this name, and if QEMU's memory has one. */
  isInImages: z.boolean(),
  isInMemory: z.boolean(),
  /** False if the job forbids bitmaps in memory. */
  mayBeInMemory: z.boolean(),
});
export type BitmapNote = z.infer<typeof noteSchema>;

/** libvirt's ID of a running VM, from its definition. */
export const runOf = (definition: string): string =>
  /^<domain [^>]*\bid=['"](\d+)['"]/.exec(definition)?.[1] ?? '';

/**
 * Which checkpoints a VM has got since this host booted. An image lists a new bitmap only once its VM has
 * stopped, and to ask QEMU would taint the VM. A note is only a hint where to look, and no proof of a bitmap.
 */
export class BitmapNotes {
  readonly #folder: string;

  constructor({ paths }: Pick<Host, 'paths'>, uuid: string) {
    this.#folder = join(paths.run, 'bitmaps', uuid);
  }

  /** By checkpoint. */
  async read(): Promise<Map<string, BitmapNote>> {
    const notes = new Map<string, BitmapNote>();
    for (const name of await namesIn(this.#folder)) {
      if (!/^minime-[\w-]+$/.test(name)) continue;
      const note = await readJsonIfExists(join(this.#folder, name), noteSchema);
      if (note !== undefined) notes.set(name, note);
    }
    return notes;
  }

  async write(checkpoint: string, note: BitmapNote): Promise<void> {
    await writeUntilReboot(join(this.#folder, checkpoint), JSON.stringify(note));
  }

  /** Removes those whose name begins with `prefix`, except `kept`. */
  async remove(prefix: string, kept: string | null = null): Promise<void> {
    for (const name of await namesIn(this.#folder))
      if (name.startsWith(prefix) && name !== kept) await rm(join(this.#folder, name), { force: true });
  }
}
