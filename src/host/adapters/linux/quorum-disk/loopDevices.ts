import { z } from 'zod';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Runner } from '../../../ports/runner.ts';
import { isUnusedHere } from './checker.ts';

/** Older util-linux writes "0" and "1". */
const flag = z.union([z.boolean(), z.enum(['0', '1']).transform((text) => text === '1')]);
/** `autoclear`: it was detached while something had it open, and disappears when that closes it (losetup(8)). */
const deviceSchema = z.object({ name: z.string(), dio: flag, autoclear: flag });
const listSchema = z.object({ loopdevices: z.array(deviceSchema) });

/**
 * Loop devices of an image file. Direct I/O is not about speed: through the page cache this host would not
 * see what others write, and multi-mount protection would not work between them.
 */
export class LoopDevices {
  readonly #runner: Runner;

  constructor(runner: Runner) {
    this.#runner = runner;
  }

  async attach(image: string): Promise<string> {
    // udev opens a device after each unmount, so a detached one may be listed now and gone a moment later. One that is
    // still mounted stays, and a second device would let the same file system be mounted twice.
    for (const { name, autoclear } of await this.#list(image))
      if (!autoclear || !(await isUnusedHere(name))) return name;
    const result = await this.#runner.run(['losetup', '--find', '--show', '--direct-io=on', image]);
    const device = result.stdout.trim();
    if (result.code !== 0) throw unusable(image, result.stderr.trim() || 'losetup failed.');
    // If direct I/O is not possible, the kernel uses the page cache without reporting an error.
    if ((await this.of(image)).includes(device)) return device;
    await this.#runner.must(['losetup', '--detach', device]);
    throw unusable(image, 'The file system that it lies on does not support direct I/O.');
  }

  async detach(image: string): Promise<void> {
    for (const { name, autoclear } of await this.#list(image))
      if (!autoclear) await this.#runner.must(['losetup', '--detach', name]);
  }

  async of(image: string): Promise<string[]> {
    return (await this.#list(image)).map(({ name }) => name);
  }

  /** Only devices with direct I/O. Minime did not create the others, and leaves them alone. */
  async #list(image: string): Promise<z.infer<typeof deviceSchema>[]> {
    const argv = ['losetup', '--associated', image, '--json', '--list', '--output', 'NAME,DIO,AUTOCLEAR'];
    const output = (await this.#runner.must(argv)).trim();
    if (output === '') return [];
    const { loopdevices } = listSchema.parse(JSON.parse(output));
    return loopdevices.filter(({ dio }) => dio);
  }
}

const unusable = (image: string, cause: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${image} cannot be used as a disk.`,
    cause,
    remedy: 'Check that the file is there and that its storage takes direct I/O.',
  });
