import { createReadStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { dirname, extname } from 'node:path';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { mkdir } from '../../../util/files.ts';
import { parseJson } from '../../../util/json.ts';
import { isZero } from '../../images/blocks.ts';
import { writeAll } from '../../images/rawImage.ts';
import {
  type KeptMedium,
  keptMediaSchema,
  mediaList,
  packedFile,
  sumOf,
  unpacked,
} from '../../sources/libvirt/media/keptMedia.ts';
import { type Medium, mediaIn } from '../../sources/libvirt/media/namedMedia.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { damaged, type Point, readPointFile } from '../../targets/repository/points/points.ts';
import { isLost } from '../../targets/repository/trouble.ts';
import { makeFiles } from '../diskFiles.ts';
import { storedDomain } from './definition.ts';

/** A medium of a restore point that becomes a new file. */
export interface MediumFile {
  kept: KeptMedium;
  path: string;
  packed: Buffer;
}

/** Drives keep their targets. The numbers of other media shift if a restore leaves a device out. */
export const isKeptAs = ({ kind, name, source }: Medium, kept: KeptMedium): boolean =>
  kind === 'drive' ? name === kept.name : pathOf(source) === kept.path;

async function readFileOf(point: Point, path: string): Promise<Buffer> {
  const file = point.manifest.files.find((each) => each.path === path);
  if (file === undefined) throw damaged(point.manifest.name, path, 'it is not listed');
  return await readPointFile(point, path, file.sha256);
}

/** Empty for points of 0.4.1 and before. */
export async function mediaOf(point: Point): Promise<KeptMedium[]> {
  if (!point.manifest.files.some(({ path }) => path === mediaList)) return [];
  const list = keptMediaSchema.safeParse(parseJson((await readFileOf(point, mediaList)).toString()));
  if (list.success) return list.data.media;
  throw damaged(point.manifest.name, mediaList, 'it is no list of media');
}

interface Wanted {
  /** The definition that the VM gets. */
  xml: string;
  isNewVm: boolean;
  /** Chooses a path at which there is no file. */
  freePath: (name: string, ending: string) => Promise<string>;
}

/**
 * Decides which media of a point become new files: those that this host does not have as they were. None is written to
 * its former path, which other VMs may use, and which a forged point could choose. A damaged one does not cost the VM.
 */
export async function planMedia(
  { point, images }: Source,
  { xml, isNewVm, freePath }: Wanted,
): Promise<{ media: MediumFile[]; notes: string[] }> {
  const [media, notes]: [MediumFile[], string[]] = [[], []];
  const without = (what: string) => (error: unknown) => {
    if (isLost(error)) throw error;
    notes.push(`${what} not restored. ${toErrorInfo(error).message}`);
    return undefined;
  };
  // A new VM does not get the options for QEMU of its original.
  const named = mediaIn(storedDomain(xml)).filter(({ kind }) => !isNewVm || kind !== 'option');
  for (const kept of (await mediaOf(point).catch(without('Its media are'))) ?? []) {
    const medium = named.find((each) => isKeptAs(each, kept));
    if (medium === undefined || media.some((other) => isKeptAs(medium, other.kept))) continue;
    const state = await stateOf(images.at(kept.path), kept);
    const isShared = isNewVm && medium.isWritable === true;
    if (state === 'same' && !isShared) continue;
    const packed = await readFileOf(point, packedFile(kept.name)).catch(without(`${kept.name} is`));
    if (packed === undefined) continue;
    const path = await freePath(kept.name, /^\.(\w{1,8})$/.exec(extname(kept.path))?.[1] ?? 'img');
    media.push({ kept, path, packed });
    notes.push(`${kept.name} is restored to ${path}, because ${kept.path} ${reasons[state]}.`);
    if (medium.kind === 'option')
      notes.push(`libvirt does not know that QEMU opens ${path}, so allow that in AppArmor or SELinux.`);
  }
  return { media, notes };
}

const reasons = {
  same: "stays the original's",
  changed: 'has changed since',
  missing: 'is missing',
  device: 'is no file',
};

async function stateOf(path: string, { size, sha256 }: KeptMedium): Promise<keyof typeof reasons> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return 'missing';
  if (!found.isFile()) return 'device';
  if (found.size !== size) return 'changed';
  const sum = await sumOf(createReadStream(path, { end: size })).catch(() => undefined);
  return sum?.sha256 === sha256 ? 'same' : 'changed';
}

/** Writes the media, and runs `last`. They get their names only if that succeeds. */
export async function restoreMedia(
  { images }: Source,
  media: readonly MediumFile[],
  last: () => Promise<void>,
): Promise<void> {
  const files = media.map((medium) => ({ ...medium, path: images.at(medium.path) }));
  await makeFiles(files, writeMedium, last);
}

/** A host that has only block devices may lack libvirt's folder for images. */
export async function makeMediaFolders({ images }: Source, media: readonly MediumFile[]): Promise<void> {
  for (const { path } of media) await mkdir(dirname(images.at(path)), { recursive: true, mode: 0o711 });
}

async function writeMedium({ kept, packed }: MediumFile, partial: string): Promise<void> {
  const file = await open(partial, 'wx', 0o600);
  try {
    let size = 0;
    for await (const piece of unpacked(packed, kept.size)) {
      if (!isZero(piece)) await writeAll(file, size, piece);
      size += piece.length;
    }
    await file.truncate(size);
    await file.sync();
  } finally {
    await file.close();
  }
}
