import type { BigIntStats } from 'node:fs';
import { type FileHandle, readdir, readlink, stat } from 'node:fs/promises';
import { MinimeError } from '../../../contract/errors.ts';
import { openUnnamed } from '../../adapters/linux/runner/unnamedFile.ts';
import { readIfExists } from '../../util/filesIfThere.ts';
import { openRegular } from '../../util/unfollowing.ts';
import type { DiskImage } from './image.ts';

/*
 * Anyone who can write to a repository can replace its files, and the header of an image can name any file of this host.
 * So QEMU gets no path of a repository, only descriptors of files that were checked.
 */

/** Files for a QEMU, which gets them as its descriptors 3, 4 and so on. */
export class HandedFiles {
  readonly #files: FileHandle[] = [];
  /** Options of QEMU that declare the secrets. */
  readonly options: string[] = [];

  get descriptors(): number[] {
    return this.#files.map(({ fd }) => fd);
  }

  /** Returns the name under which QEMU opens it. */
  add(file: FileHandle): string {
    return `/proc/self/fd/${2 + this.#files.push(file)}`;
  }

  /** `value`: in base64. Not among the arguments, which every user can read. Resolves with the ID of the secret. */
  async addSecret(value: string): Promise<string> {
    const id = `secret${this.#files.length}`;
    this.options.push('--object', `secret,id=${id},format=base64,file=${this.add(await openUnnamed(value))}`);
    return id;
  }

  /**
   * Rejects if this process has opened any other file: a header was changed in place after its check. QEMU follows headers
   * only while it opens an image, and has not read or written the disk yet.
   */
  async mustBeAllOf(pid: number, what: string): Promise<void> {
    const identity = ({ dev, ino }: BigIntStats): string => `${dev} ${ino}`;
    const own = await Promise.all(
      this.#files.map(async (file) => identity(await file.stat({ bigint: true }))),
    );
    for (const name of await readdir(`/proc/${pid}/fd`)) {
      const link = `/proc/${pid}/fd/${name}`;
      const [path, found] = await Promise.all([readlink(link), stat(link, { bigint: true })]).catch(() => []);
      const isData =
        path?.startsWith('/') === true && (found?.isFile() === true || found?.isBlockDevice() === true);
      if (isData && found !== undefined && !own.includes(identity(found)) && (await hasOpened(pid, name)))
        throw unfit(what, `it leads to another file, ${path}`);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#files.map((file) => file.close()));
  }
}

const closeOnExec = 0o2000000;

/**
 * False for a descriptor that QEMU has inherited, such as the lock of an admin's script, or what V8 reads while a thread
 * starts. Only those without O_CLOEXEC are inherited, and QEMU sets it for every image (`qemu_open` in util/osdep.c).
 */
async function hasOpened(pid: number, descriptor: string): Promise<boolean> {
  const info = await readIfExists(`/proc/${pid}/fdinfo/${descriptor}`);
  if (info === undefined) return false;
  const flags = /^flags:\s*([0-7]+)$/m.exec(info)?.[1];
  return flags === undefined || (Number.parseInt(flags, 8) & closeOnExec) !== 0;
}

/**
 * Opens an image and those below it, and tells QEMU how to use them. Rejects with `storage` if one is a link, or must not
 * be opened by QEMU. Without `backing`, QEMU would open whatever file the header names.
 */
export async function checkedGraph(image: DiskImage, mode: 'r' | 'r+', handed: HandedFiles): Promise<object> {
  const { path, format, backing, secret } = image;
  const opened = await openRegular(path, mode);
  const file = { driver: 'file', filename: handed.add(opened) };
  if (format !== 'qcow2') return { driver: format, file };
  const { buffer, bytesRead } = await opened.read(Buffer.alloc(104), 0, 104, 0);
  const reason = unfitHeader(buffer.subarray(0, bytesRead), secret !== undefined);
  if (reason !== undefined) throw unfit(path, reason);
  return {
    driver: 'qcow2',
    file,
    encrypt:
      secret === undefined ? undefined : { format: 'luks', 'key-secret': await handed.addSecret(secret) },
    backing: backing === undefined ? null : await checkedGraph(backing, 'r', handed),
  };
}

/**
 * Bits of a qcow2 header that make an image unusable or move its data elsewhere. Source:
 * docs/interop/qcow2.txt of QEMU. Bit 0, "dirty", is no reason to refuse an image: only its reference counts
 * may be wrong, which QEMU needs for writing, not for reading.
 */
const features = { corrupt: 2, externalData: 4 } as const;

export const hasExternalData = (header: Buffer): boolean =>
  header.length >= 104 &&
  header.readUInt32BE(4) === 3 &&
  (header.readUInt32BE(76) & features.externalData) !== 0;

/** Why an image with this header cannot be a disk of a restore point. Undefined if it can. */
export function unfitHeader(header: Buffer, isEncrypted = false): string | undefined {
  if (header.length < 104 || header.toString('latin1', 0, 4) !== 'QFI\xfb') return 'it is no qcow2 image';
  if (header.readUInt32BE(4) !== 3) return 'it is a qcow2 image of another version';
  if (header.readUInt32BE(32) !== 0 && !isEncrypted) return 'it is encrypted';
  if (hasExternalData(header)) return 'it takes its data from another file';
  if ((header.readUInt32BE(76) & features.corrupt) !== 0) return 'QEMU has marked it as corrupt';
  return undefined;
}

const unfit = (path: string, reason: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The image ${path} is damaged or not the one that was written: ${reason}.`,
  });
