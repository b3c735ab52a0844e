import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { withTimeout } from '../../../../util/time.ts';
import { child, type XmlElement } from '../../../../util/xml.ts';
import { sourceOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';

/*
 * What a restore point or a replica remembers of a tracked disk: its image, and a stamp of its backing files.
 * No bitmap sees a write to one of those, although the guest does.
 */

const stampMark = ' backing-';
const answerMs = 20_000;

/** `layer`: a `<disk>` of a running VM, for which libvirt lists the whole chain. */
export async function trackedImageOf(virsh: Virsh, image: string, layer: XmlElement): Promise<string> {
  const files: string[] = [];
  for (let below = child(layer, 'backingStore'); below !== undefined; below = child(below, 'backingStore')) {
    const named = sourceOf(below);
    const source = named?.kind === 'volume' ? await findVolume(virsh, named) : named;
    if (source?.kind !== 'file') continue;
    const late = { message: `The storage of ${source.path} does not answer.` };
    files.push(await withTimeout(sizeAndTime(source.path), answerMs, late));
  }
  if (files.length === 0) return image;
  return image + stampMark + createHash('sha256').update(files.join('\n')).digest('hex').slice(0, 16);
}

/** Opens the file first: only then does NFS ask its server for changes by other hosts. */
async function sizeAndTime(path: string): Promise<string> {
  // QEMU still reads a file that was deleted, and nothing can change that one.
  const file = await open(path, 'r').catch(() => undefined);
  if (file === undefined) return path;
  try {
    // Not its ctime: libvirt changes the owner at each start.
    const { size, mtimeNs } = await file.stat({ bigint: true });
    return [path, size, mtimeNs].join(' ');
  } finally {
    await file.close();
  }
}

export const imageIn = (tracked: string): string => tracked.replace(/ backing-[0-9a-f]{16}$/, '');

/** Earlier releases stored no stamp, and neither does a replica's move. Their tracking continues. */
export const hasOtherBacking = (before: string, now: string): boolean =>
  before !== imageIn(before) && before !== now;
