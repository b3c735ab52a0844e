import { createHash } from 'node:crypto';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { limits } from '../../../contract/limits.ts';
import { GiB } from '../../../util/units.ts';
import { firstOf } from '../../../util/words.ts';
import { parseManifest } from '../../../vmware/ovf/manifest.ts';
import { parseOvf } from '../../../vmware/ovf/ovf.ts';
import type { OvfDisk } from '../../../vmware/ovf/storage.ts';
import {
  cannotBeRead,
  descriptorOf,
  openVmdk,
  type SourceDisk,
} from '../../adapters/vmware/vmdk/openVmdk.ts';
import {
  damagedFile,
  lastPart,
  nameFor,
  type SourceFile,
  type SourceFiles,
} from '../../adapters/vmware/vmdk/sourceFile.ts';
import { type ForeignDisk, type ForeignVm, type Reading, withDrives } from './foreignVm.ts';
import { formatOf, headOf, isSurelyRaw, markIn } from './formats.ts';
import { readers } from './readers.ts';
import { beginningWith, joined, NotYetUnpacked, packedHeadBytes, unpacked, unpackedHead } from './unpack.ts';
import { UsedFiles } from './usedFiles.ts';

type Checksums = ReadonlyMap<string, { algorithm: string; digest: string }>;

async function mustMatch(
  file: SourceFile,
  checksums: Checksums,
  { signal, onRead }: Pick<Reading, 'signal' | 'onRead'>,
): Promise<void> {
  const expected = checksums.get(file.name);
  if (expected === undefined) return;
  const hash = createHash(expected.algorithm);
  for await (const piece of file.pieces(signal)) {
    hash.update(piece);
    onRead(piece.length);
  }
  if (hash.digest('hex') !== expected.digest)
    throw damagedFile(file.name, 'Its checksum is not the one in the manifest.');
}

/** `href` is a URL, but not every writer escapes it. */
function written(files: SourceFiles, href: string): string {
  const last = lastPart(href);
  try {
    return files.names.some((name) => name.startsWith(last)) ? href : decodeURIComponent(href);
  } catch {
    return href;
  }
}

interface Package {
  files: SourceFiles;
  used: UsedFiles;
  signal: AbortSignal;
}

async function chunksOf({ files, used }: Package, name: string): Promise<SourceFile> {
  const chunkName = (index: number): string => `${name}.${String(index).padStart(9, '0')}`;
  const chunks = [await used.open(chunkName(0))];
  while (files.names.includes(chunkName(chunks.length)))
    chunks.push(await used.open(chunkName(chunks.length)));
  return joined(name, chunks);
}

interface Content extends Pick<ForeignDisk, 'content' | 'use'> {
  /** Bytes. Undefined if only unpacking it tells. */
  size: number | undefined;
  mayBeCut?: boolean;
}

const ready = (content: SourceDisk): Content => ({
  content,
  size: content.size,
  use: (_reading, work) => work(content),
});

/** Opens the parents of a packed VMDK at once, so that the preview lists them, and the manifest is asked about them. */
async function packedVmdk({ files, used }: Package, begun: SourceFile): Promise<UsedFiles['vmdk']> {
  const before = used.opened.length;
  // What is wrong with the descriptor shows when the disk is opened.
  const { parent } = (await descriptorOf(begun).catch(() => undefined)) ?? {};
  if (parent !== undefined) await used.vmdk(await used.partOfVmdk(parent.file));
  const below = used.opened.slice(before);
  return (whole) =>
    openVmdk(whole, async (wanted) => {
      const file = below.find(({ name }) => name === nameFor(files, wanted));
      if (file !== undefined) return file;
      throw cannotBeRead(whole.name, 'It is packed with gzip, and needs other files.', 'Unpack it first.');
    });
}

/** Checks the format and the header before anything is unpacked. */
async function contentOf(from: Package, disk: OvfDisk | undefined, isMedium: boolean): Promise<Content> {
  if (disk?.file === undefined) return ready({ size: 0, snapshots: 0, overlay: async () => false });
  const { files, used, signal } = from;
  const name = written(files, disk.file);
  const file = disk.isChunked ? await chunksOf(from, lastPart(name)) : await used.open(name);
  const isPlain = isSurelyRaw(disk, file.size);
  const isPacked = !isPlain && markIn(await headOf(file)) === 'gzip';
  const head = isPacked ? await unpackedHead(file, signal) : await headOf(file);
  const format = isMedium || isPlain ? 'raw' : formatOf(disk, head);
  if (format === 'raw') {
    used.mustEndIn(file.name, ...(isMedium ? ['.iso'] : ['.raw', '.img']));
    // Nothing in a raw file shows that its end is missing.
    if (!isPacked) file.mustHave(0, disk.fileSize);
  }
  const open = async (whole: SourceFile, vmdk = used.vmdk.bind(used)): Promise<SourceDisk> =>
    format === 'VMDK' ? await vmdk(whole) : await readers[format](whole);
  const mayBeCut = format === 'raw' && disk.fileSize === 0 && file.size < disk.capacity;
  if (!isPacked) return { ...ready(await open(file)), mayBeCut };
  if (format === 'VMDK' && markIn(head) === undefined && head.length < packedHeadBytes)
    return ready(await used.vmdk(beginningWith(head, file.name, head.length)));
  const most = isMedium ? limits.packedMedium.value : Math.ceil(1.1 * disk.capacity) + GiB;
  const beginning = beginningWith(head, file.name, most);
  const vmdk = format === 'VMDK' ? await packedVmdk(from, beginning) : undefined;
  const begun = await open(beginning, vmdk).catch((error: unknown) => {
    if (error instanceof NotYetUnpacked) return undefined;
    if (!(error instanceof MinimeError) || error.kind !== 'invalid-input') throw error;
    // Its own text may name a size that the file does not have.
    throw damagedFile(file.name, `What it begins with is not the header of a ${format} disk of this size.`);
  });
  return {
    content: undefined,
    size: format === 'raw' ? undefined : begun?.size,
    use: (reading, work) =>
      unpacked(file, most, reading, async (whole) => await work(await open(whole, vmdk))),
  };
}

/** A VM that was exported: an `.ovf` with its disks, and perhaps a manifest. */
export async function fromOvf(
  files: SourceFiles,
  name: string,
  { signal, isArchive }: { signal: AbortSignal; isArchive: boolean },
): Promise<ForeignVm> {
  const used = new UsedFiles(files, isArchive);
  const manifest = files.names.find((one) => one.toLowerCase() === `${name.slice(0, -4).toLowerCase()}.mf`);
  const listed =
    manifest === undefined ? [] : parseManifest(await (await used.open(manifest)).whole(limits.ovfFile));
  const checksums = new Map(listed.map((one) => [lastPart(one.file), one]));
  const ovf = await used.open(name);
  const bytes = await ovf.whole(limits.ovfFile);
  await mustMatch(ovf, checksums, { signal, onRead: () => undefined });
  const { machine, disks, files: referred } = parseOvf(bytes);
  const short: string[] = [];
  const vm = await withDrives(machine, async ({ slot }, isMedium) => {
    const before = used.opened.length;
    const {
      content,
      use,
      size: shipped,
      mayBeCut,
    } = await contentOf({ files, used, signal }, disks.get(slot), isMedium);
    const parts = used.opened.slice(before);
    if (mayBeCut === true) short.push(...parts.slice(-1).map((part) => part.name));
    // An appliance may ask for a larger disk than it ships.
    const grown = (size = 0): number => Math.max(size, disks.get(slot)?.capacity ?? 0);
    return {
      slot,
      size: grown(shipped) || parts.reduce((sum, { size }) => sum + size, 0),
      snapshots: content?.snapshots ?? 0,
      files: parts.map((part) => part.name),
      content,
      checkedBytes: parts.reduce((sum, part) => sum + (checksums.has(part.name) ? part.size : 0), 0),
      use: async (reading, work) => {
        for (const part of parts) await mustMatch(part, checksums, reading);
        return await use(reading, (one) => work({ ...one, size: grown(one.size), zerosFrom: one.size }));
      },
    };
  });
  const unlisted = used.opened
    .map((file) => file.name)
    .filter((one) => one !== manifest && !checksums.has(one));
  const own = [...referred.map((href) => lastPart(written(files, href))), ...checksums.keys()];
  const findings = [
    ...vm.findings,
    ...short.filter((file) => !checksums.has(file)).map((file) => shortDisk(machine.name, file)),
    ...used.leftOut(machine.name, own),
    ...(unlisted.length === 0 ? [] : [notChecked(machine.name, unlisted)]),
  ];
  return { ...vm, findings };
}

const notChecked = (name: string, files: readonly string[]): Finding => ({
  id: 'vmware-files-not-checked',
  severity: 'info',
  subject: name,
  title: `No manifest has a checksum for ${firstOf(files, 5)}.`,
});

const shortDisk = (name: string, file: string): Finding => ({
  id: 'vmware-disk-short',
  severity: 'warning',
  subject: name,
  title: `${file} is smaller than the .ovf says. The rest of that disk is filled with zeros.`,
  remedy: 'Make sure that the file was copied completely.',
});
