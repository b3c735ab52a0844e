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
/** The exit code of `qemu-img check` for a corrupt image. Leaked clusters, which every crash leaves, have another one. */
const corrupt = 2;

/**
 * Rejects with `DamagedImage` if a qcow2 image is corrupt. No VM may write to that image. The check reads all of its
 * tables, so it belongs only before a pass that reads all data anyway.
 */
export async function mustBeIntact(runner: Runner, path: string): Promise<void> {
  const image = ['--force-share', '-f', 'qcow2', path];
  const info = await runner.run(['qemu-img', 'info', '--output=json', ...image]);
  if (info.code !== 0) throw new DamagedImage(path, info.stderr.trim().slice(0, 500));
  // With lazy refcounts, a crash leaves counts that look corrupt until the image is next opened for writing.
  if (infoSchema.parse(parseJson(info.stdout))['dirty-flag']) return;
  const { code } = await runner.run(['qemu-img', 'check', '-q', ...image], { timeoutMs: hourMs });
  if (code === corrupt)
    throw new DamagedImage(path, '"qemu-img check" finds errors in it. It may have been cut short.');
}
