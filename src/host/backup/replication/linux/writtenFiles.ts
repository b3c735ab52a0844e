import { open } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { type Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { type LocalDiskFile } from '../../../replicas/records.ts';
import { isMissing } from '../../../util/filesIfThere.ts';
import { hasExternalData } from '../../images/checkedFiles.ts';
import { jobDiskOf } from '../../sources/libvirt/jobXml.ts';

/** The length of the fixed fields in a qcow2 header of version 3. */
const headerBytes = 104;

/**
 * Rejects if the VM's writes go to other files than these disks. The VM would then look idle, and its replica
 * would look newer than it is.
 */
export async function mustWriteTo(
  virsh: Virsh,
  uuid: string,
  disks: readonly LocalDiskFile[],
): Promise<void> {
  // Both maps have the image of each disk, by its target: as the VM uses it now, and at its next start.
  const [live, defined] = (await virsh.runTogether([`dumpxml ${uuid}`, `dumpxml ${uuid} --inactive`])).map(
    (xml) => new Map(disksIn(xml).map((disk) => [disk.target, jobDiskOf(disk).image])),
  );
  for (const { target, path } of disks) {
    const liveImage = live?.get(target);
    const definedImage = defined?.get(target);
    if (liveImage !== undefined && definedImage !== undefined && liveImage !== definedImage)
      throw new MinimeError({
        kind: 'conflict',
        message: `Disk ${target} runs on ${liveImage}, but is defined as ${definedImage}.`,
        remedy: 'Shut the VM down and start it, or undo that change.',
      });
    if (hasExternalData(await headerOf(path)))
      throw new MinimeError({
        kind: 'unsupported',
        message: `Disk ${target} keeps its data in another file.`,
        remedy: `Shut the VM down, and replace ${path} by a copy made with "qemu-img convert -O qcow2".`,
      });
  }
}

/**
 * Returns the header of an image, or an empty buffer if the file is gone. That is no error: QEMU may still
 * have the file open, and the replica is then all the more needed.
 */
async function headerOf(path: string): Promise<Buffer> {
  const file = await open(path).catch((error: unknown) =>
    isMissing(error) ? undefined : Promise.reject(error),
  );
  try {
    return (await file?.read(Buffer.alloc(headerBytes), 0, headerBytes, 0))?.buffer ?? Buffer.alloc(0);
  } finally {
    await file?.close();
  }
}
