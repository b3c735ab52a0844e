import { posix } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import { parseDescriptor } from '../../../vmware/descriptor.ts';
import { targetsOf } from '../../../vmware/drives.ts';
import { machineOf } from '../../../vmware/machine.ts';
import { parseVmx } from '../../../vmware/vmx.ts';
import type { Reached } from './reach.ts';

export interface DiskFile {
  /** Its name in restore points. */
  target: string;
  /** Its descriptor. */
  file: string;
  hasParent: boolean;
}

/** VMware opens no longer chain. */
const maxLinks = 255;

const beside = (file: string, name: string): string => posix.resolve(posix.dirname(file), name);

/** The disks of a VM that need not be registered. Rejects with `not-found` if a file is missing, or is another VM's. */
export async function diskFilesOf(
  reached: Reached,
  { uuid, vmx }: { uuid: string; vmx: string },
): Promise<DiskFile[]> {
  const machine = machineOf(parseVmx(await reached.vmware.readFile(vmx, limits.vmxFile.value)));
  if (machine.uuid !== undefined && machine.uuid !== uuid)
    throw new MinimeError({ kind: 'not-found', message: `${vmx} belongs to another VM now.` });
  const targets = targetsOf(machine);
  const disks: DiskFile[] = [];
  for (const disk of machine.disks) {
    const file = beside(vmx, disk.file);
    const hasParent = (await chainLength(reached, file)) > 1;
    disks.push({ target: targets.get(disk.slot) ?? disk.slot, file, hasParent });
  }
  return disks;
}

async function chainLength(reached: Reached, top: string): Promise<number> {
  const { vmware, known } = reached;
  if (known.workstation !== undefined) {
    // Its descriptors may lie within the data. Its reader opens the whole chain as one disk.
    await (await vmware.openFlatDisk(top)).close();
    return 1;
  }
  let file = top;
  for (let links = 1; links <= maxLinks; links++) {
    const { extents, parent } = parseDescriptor(await vmware.readFile(file, limits.diskDescriptor.value));
    for (const extent of extents)
      if (extent.file !== undefined) await mustExist(reached, beside(file, extent.file));
    if (parent === undefined) return links;
    file = beside(file, parent.file);
  }
  throw new MinimeError({ kind: 'invalid-input', message: `The chain of ${top} has no end.` });
}

async function mustExist({ vmware }: Reached, path: string): Promise<void> {
  if (!(await vmware.list(posix.dirname(path))).includes(posix.basename(path)))
    throw new MinimeError({ kind: 'not-found', message: `There is no file ${path}.` });
}
