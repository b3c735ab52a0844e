import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { type Descriptor, type Extent, parseDescriptor } from '../../../../vmware/descriptor.ts';
import { damagedFile, type SourceFile } from './sourceFile.ts';
import { type Run, type RunsIn, sparseExtent } from './sparseExtent.ts';
import { descriptorIn, sector } from './sparseLayout.ts';

/*
 * QEMU could read most of these files, but it opens whatever file of this host a descriptor names, and takes what is
 * missing at the end of a file for zeros. So it gets none of them.
 */

/** A disk as its guest sees it. */
export interface SourceDisk {
  size: number;
  /** From here on, it need not be read. */
  zerosFrom?: number;
  /** How many snapshots lie below its present state. */
  snapshots: number;
  /** Puts the bytes from `offset` on into a buffer of zeros. False if it has touched none. */
  overlay: (into: Buffer, offset: number) => Promise<boolean>;
}

/** Opens a file by the name that another one has for it. `by`: that one, if it is a disk. */
export type OpenNamed = (written: string, by?: SourceFile) => Promise<SourceFile>;

interface Placed {
  start: number;
  end: number;
  runsIn: RunsIn;
}

export const cannotBeRead = (name: string, cause: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'unsupported', message: `The disk ${name} cannot be read.`, cause, remedy });

async function extentOf({ type, sectors, offset }: Extent, open: () => Promise<SourceFile>): Promise<RunsIn> {
  if (type === 'ZERO') return async (start, end) => [{ start, end, kind: 'zeros' }];
  const file = await open();
  if (type.endsWith('SPARSE')) return await sparseExtent(file, sectors * sector);
  file.mustHave(offset * sector, sectors * sector);
  return async (start, end) => [{ start, end, kind: 'plain', file, offset: offset * sector + start }];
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
    const runsIn = await extentOf(extent, async () =>
      isOneFile ? link : await open(extent.file ?? '', link),
    );
    placed.push({ start, end: start + extent.sectors * sector, runsIn });
  }
  return placed;
}

export async function descriptorOf(file: SourceFile): Promise<Descriptor> {
  const bytes = await descriptorIn(file);
  try {
    return parseDescriptor(bytes);
  } catch (error) {
    throw error instanceof MinimeError ? damagedFile(file.name, error.info.cause ?? error.message) : error;
  }
}

/**
 * Opens a disk with all its snapshots. Rejects if a file is missing or does not fit. Later runs hide earlier ones.
 * `count`: shared by the disks that are open together.
 */
export async function openVmdk(
  top: SourceFile,
  open: OpenNamed,
  count = { extents: 0 },
): Promise<SourceDisk & { runsIn: RunsIn }> {
  let link = top;
  let descriptor = await descriptorOf(top);
  const { size } = descriptor;
  const ofLink = async (): Promise<Placed[]> => {
    count.extents += descriptor.extents.length;
    if (count.extents <= limits.vmExtents.value) return await extentsOf(link, descriptor, open);
    const cause = `The disks and snapshots of the VM have more than ${limits.vmExtents.value} extents.`;
    throw cannotBeRead(top.name, cause, 'Delete snapshots of the VM first.');
  };
  // The oldest first.
  let extents = await ofLink();
  let snapshots = 0;
  for (let { parent } = descriptor; parent !== undefined; { parent } = descriptor) {
    if (++snapshots > limits.diskLinks.value)
      throw damagedFile(top.name, `It has more than ${limits.diskLinks.value} snapshots.`);
    const child = link.name;
    link = await open(parent.file, link);
    descriptor = await descriptorOf(link);
    if (descriptor.cid !== parent.cid)
      throw damagedFile(child, `${link.name} was changed after this snapshot of it.`);
    extents = [...(await ofLink()), ...extents];
  }
  const runsIn: RunsIn = async (from, to) => {
    const touched = extents.filter(({ start, end }) => start < to && end > from);
    const found = touched.map(async ({ start, end, runsIn: ofExtent }) =>
      (await ofExtent(Math.max(start, from) - start, Math.min(end, to) - start)).map(
        (run): Run => ({ ...run, start: run.start + start, end: run.end + start }),
      ),
    );
    return (await Promise.all(found)).flat();
  };
  const overlay: SourceDisk['overlay'] = async (into, offset) => {
    const runs = await runsIn(offset, offset + into.length);
    for (const run of runs) {
      const part = into.subarray(run.start - offset, run.end - offset);
      if (run.kind === 'zeros') part.fill(0);
      else if (run.kind === 'plain') await run.file.readInto(part, run.offset);
      else (await run.unpack()).copy(part);
    }
    return runs.length > 0;
  };
  return { size, snapshots, overlay, runsIn };
}
