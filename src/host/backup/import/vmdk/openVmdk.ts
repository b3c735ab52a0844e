import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { type Descriptor, type Extent, parseDescriptor } from '../../../../vmware/descriptor.ts';
import { damagedFile, type SourceFile } from '../sourceFile.ts';
import { type Overlay, sparseExtent } from './sparseExtent.ts';
import { descriptorIn, sector } from './sparseLayout.ts';

/*
 * QEMU could read most of these files, but it opens whatever file of this host a descriptor names, and takes what is
 * missing at the end of a file for zeros. So it gets none of them.
 */

/** A disk as its guest sees it. */
export interface SourceDisk {
  size: number;
  /** How many snapshots lie below its present state. */
  snapshots: number;
  /** For a buffer of zeros. */
  overlay: Overlay;
}

/** Opens a file by the name that another one has for it. */
export type OpenNamed = (written: string) => Promise<SourceFile>;

interface Placed {
  start: number;
  end: number;
  overlay: Overlay;
}

const cannotBeRead = (name: string, cause: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'unsupported', message: `The disk ${name} cannot be imported.`, cause, remedy });

async function extentOf(
  { type, sectors, offset }: Extent,
  open: () => Promise<SourceFile>,
): Promise<Overlay> {
  if (type === 'ZERO') return async (into) => into.fill(0).length > 0;
  const file = await open();
  if (type.endsWith('SPARSE')) return await sparseExtent(file, sectors * sector);
  const flat = file.part(file.name, offset * sector, sectors * sector);
  return async (into, at) => (await flat.readInto(into, at)).length > 0;
}

async function extentsOf(link: SourceFile, descriptor: Descriptor, open: OpenNamed): Promise<Placed[]> {
  const { createType, extents, isEncrypted } = descriptor;
  if (isEncrypted)
    throw cannotBeRead(link.name, 'It is encrypted.', 'Remove the encryption in VMware first.');
  const isFile = ({ type }: Extent): boolean => /^(?:FLAT|VMFS|ZERO|(?:VMFS|SE)?SPARSE)$/.test(type);
  if (/device|raw/i.test(createType) || !extents.every(isFile)) {
    throw cannotBeRead(
      link.name,
      'Its data is not in files, but on a device or on vSAN.',
      'Export the VM as an OVF, or remove that disk from it.',
    );
  }
  // Such a file holds its own data, and may have been renamed.
  const isOneFile = /^(?:monolithicSparse|streamOptimized)$/i.test(createType) && extents.length === 1;
  const placed: Placed[] = [];
  for (const extent of extents) {
    const start = placed.at(-1)?.end ?? 0;
    const overlay = await extentOf(extent, async () => (isOneFile ? link : await open(extent.file ?? '')));
    placed.push({ start, end: start + extent.sectors * sector, overlay });
  }
  return placed;
}

async function descriptorOf(file: SourceFile): Promise<Descriptor> {
  const bytes = await descriptorIn(file);
  try {
    return parseDescriptor(bytes);
  } catch (error) {
    throw error instanceof MinimeError ? damagedFile(file.name, error.info.cause ?? error.message) : error;
  }
}

/** Opens a disk with all its snapshots. Rejects if a file is missing or does not fit. */
export async function openVmdk(top: SourceFile, open: OpenNamed): Promise<SourceDisk> {
  let [link, descriptor] = [top, await descriptorOf(top)];
  const { size } = descriptor;
  // The oldest first.
  let extents = await extentsOf(link, descriptor, open);
  let snapshots = 0;
  for (let { parent } = descriptor; parent !== undefined; { parent } = descriptor) {
    if (++snapshots > limits.diskLinks.value)
      throw damagedFile(top.name, `It has more than ${limits.diskLinks.value} snapshots.`);
    const child = link.name;
    link = await open(parent.file);
    descriptor = await descriptorOf(link);
    if (descriptor.cid !== parent.cid)
      throw damagedFile(child, `${link.name} was changed after this snapshot of it.`);
    extents = [...(await extentsOf(link, descriptor, open)), ...extents];
  }
  const overlay: Overlay = async (into, offset) => {
    let isTouched = false;
    for (const { start, end, overlay: ofExtent } of extents) {
      const [from, to] = [Math.max(start, offset), Math.min(end, offset + into.length)];
      if (from < to && (await ofExtent(into.subarray(from - offset, to - offset), from - start)))
        isTouched = true;
    }
    return isTouched;
  };
  return { size, snapshots, overlay };
}
