import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { ContentFile, VmContent } from '../../../../ports/hypervisor.ts';
import { readMeasured } from '../../../../util/readBounded.ts';
import { libvirtPaths } from '../paths.ts';
import { eachFile } from '../state-files/heldFolder.ts';
import { maximumBytes, type NvramFiles, stampFrom } from '../state-files/nvramFiles.ts';

/** The lock and log of swtpm are not part of the TPM state. */
const notState = /(^|\/)(\.lock|.*\.log)$/;
const maximumTpmFiles = 100;

export async function readContent(
  uuid: string,
  xml: string,
  nvramPath: string | undefined,
  files: NvramFiles,
  tpmFolder: string = libvirtPaths.tpm,
): Promise<VmContent> {
  const nvram = nvramPath === undefined ? undefined : await files.read(nvramPath);
  const tpm: ContentFile[] = [];
  await eachTpmFile(join(tpmFolder, uuid), async (path, file, size) => {
    tpm.push({ path, bytes: await readMeasured(file, size) });
  });
  return { xml, tpm, nvram };
}

/** Shows whether the state files have changed, without reading them. */
export async function stampOf(
  uuid: string,
  nvramPath: string | undefined,
  files: NvramFiles,
  tpmFolder: string = libvirtPaths.tpm,
): Promise<string> {
  const stamps = [nvramPath === undefined ? '' : await files.stamp(nvramPath)];
  await eachTpmFile(join(tpmFolder, uuid), async (path, file) => {
    stamps.push(`${path}:${stampFrom(await file.stat())}`);
  });
  return stamps.join('\n');
}

export function hashContent(content: VmContent): string {
  const hash = createHash('sha256');
  // Each part is preceded by its length, so that different contents never produce the same bytes.
  const add = (bytes: Buffer): void => {
    hash.update(`${bytes.length}:`).update(bytes);
  };
  add(Buffer.from(content.xml));
  add(content.nvram ?? Buffer.alloc(0));
  for (const file of [...content.tpm].sort((a, b) => (a.path < b.path ? -1 : 1))) {
    add(Buffer.from(file.path));
    add(file.bytes);
  }
  for (const { kind, xml } of content.snapshots ?? []) {
    add(Buffer.from(kind));
    add(Buffer.from(xml));
  }
  for (const { kind, at, type, server = '' } of content.devices ?? [])
    add(Buffer.from(`${kind} ${at} ${type} ${server}`));
  return hash.digest('hex');
}

/**
 * Visits the files of a TPM: `tpm2/NAME`. Rejects if there is far more than swtpm ever writes, since what we
 * read here goes to the quorum disk.
 */
async function eachTpmFile(
  folder: string,
  visit: (path: string, file: FileHandle, size: number) => Promise<void>,
): Promise<void> {
  let [files, bytes] = [0, 0];
  // Root may have put a link in place of this folder: only root can write to the one above it.
  await eachFile(`${folder}/.`, async (path, file) => {
    if (notState.test(path)) return;
    const { size } = await file.stat();
    bytes += size;
    if (++files > maximumTpmFiles || bytes > maximumBytes) throw notTpmState(folder);
    await visit(path, file, size);
  });
}

const notTpmState = (folder: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${folder} holds more than the state of a TPM.`,
    remedy: 'Find out what put it there, and remove it.',
  });
