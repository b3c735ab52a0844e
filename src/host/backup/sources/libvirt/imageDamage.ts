import { z } from 'zod';
import { MinimeError } from '../../../../contract/errors.ts';
import { hourMs } from '../../../../util/units.ts';
import type { Runner } from '../../../ports/runner.ts';
import { parseJson } from '../../../util/json.ts';

/** QEMU reads what is missing from such an image as zeros, which no guest has written. */
export class DamagedImage extends MinimeError {
  constructor(path: string, cause: string) {
    super({
      kind: 'storage',
      message: `Its disk ${path} is damaged.`,
      cause,
      remedy: `Start the VM from its replica. A repair with "qemu-img check -r all" brings no lost data back, and the repaired file then overwrites the replica.`,
    });
  }
}

const infoSchema = z.object({ 'dirty-flag': z.boolean().default(false) });
/** The exit codes of `qemu-img check`. Every crash leaves leaked clusters, which do no harm. */
const checked = { intact: 0, corrupt: 2, leaked: 3 };
const cutShort = '"qemu-img check" finds errors in it. It may have been cut short.';
const unchecked = '"qemu-img check" cannot complete on it.';

/**
 * Rejects with `DamagedImage` if a qcow2 image is corrupt, or cannot be checked. The check reads all of its tables, and a
 * VM that writes meanwhile can make it find errors. So it belongs only before a pass that reads all data of a VM that is
 * off, or after the file has shrunk.
 */
export async function mustBeIntact(runner: Runner, path: string): Promise<void> {
  const image = ['--force-share', '-f', 'qcow2', path];
  const info = await runner.run(['qemu-img', 'info', '--output=json', ...image]);
  if (info.code !== 0) throw new DamagedImage(path, info.stderr.trim().slice(0, 500));
  const check = ['qemu-img', 'check', ...image];
  if (infoSchema.parse(parseJson(info.stdout))['dirty-flag']) {
    // With lazy refcounts, a crash leaves counts that look corrupt until the image is next opened for writing. The check
    // prints a line for each of them, which can be more than the runner accepts.
    const filter = '"$@" 2>&1 | grep -m 1 -E "end of the file|internal errors|^Image end offset"';
    const { stdout } = await runner.run(['sh', '-c', filter, 'sh', ...check], { timeoutMs: hourMs });
    // Only a check that has completed prints that line.
    if (stdout.startsWith('Image end offset')) return;
    throw new DamagedImage(path, stdout.includes('end of the file') ? cutShort : unchecked);
  }
  const { code } = await runner.run(check, { timeoutMs: hourMs });
  if (code === checked.corrupt) throw new DamagedImage(path, cutShort);
  if (code !== checked.intact && code !== checked.leaked) throw new DamagedImage(path, unchecked);
}
