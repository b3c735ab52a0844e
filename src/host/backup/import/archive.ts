import { MinimeError } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import {
  damagedFile,
  lastPart,
  type SourceFile,
  type SourceFiles,
} from '../../adapters/vmware/vmdk/sourceFile.ts';
import { markIn } from './formats.ts';

const block = 512;

const textAt = (bytes: Buffer, start: number, length: number): string =>
  bytes.toString('utf8', start, start + length).split('\0', 1)[0] ?? '';

/** Octal, or from 8 GiB on binary. NaN if it is neither. */
function numberAt(header: Buffer, start: number, length: number): number {
  if (header[start] === 0x80) return Number(header.readBigUInt64BE(start + length - 8));
  const digits = textAt(header, start, length).trim();
  return /^[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : Number.NaN;
}

const hasChecksum = (header: Buffer): boolean =>
  numberAt(header, 148, 8) === header.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 32 : byte), 0);

interface Extended {
  name?: string | undefined;
  size?: string | undefined;
  isSparse?: boolean;
}

/** Reads the records `LENGTH KEY=VALUE` by their lengths, because a name may contain line breaks. */
function recordsIn(archive: string, content: Buffer): Map<string, string> {
  const records = new Map<string, string>();
  for (let at = 0; at < content.length && content[at] !== 0;) {
    const end = at + Number(/^\d+/.exec(textAt(content, at, 20))?.[0] ?? 0);
    const [, key, value = ''] = /^\d+ ([^=]+)=(.*)\n$/s.exec(content.toString('utf8', at, end)) ?? [];
    if (key === undefined || end > content.length)
      throw damagedFile(archive, 'The extended header of one of its files cannot be read.');
    records.set(key, value.split('\0', 1)[0] ?? '');
    at = end;
  }
  return records;
}

/** What a header of GNU's type `L` or POSIX's `x` says about the next member. */
function extendedBy(archive: string, type: string, content: Buffer): Extended {
  if (type === 'L') return { name: textAt(content, 0, content.length) };
  const records = recordsIn(archive, content);
  return {
    name: records.get('path'),
    size: records.get('size')?.match(/^\d+$/)?.[0],
    isSparse: [...records.keys()].some((key) => key.startsWith('GNU.sparse.')),
  };
}

/** GNU continues a long list of holes in blocks after the header. */
async function lastMapBlock(archive: SourceFile, header: number): Promise<number> {
  for (let at = header + block; at <= header + 16 * block; at += block)
    if ((await archive.read(at, block))[504] === 0) return at;
  throw hasHoles(archive.name);
}

/** The ordinary files in an OVA, which is a tar archive. They are read where they are: nothing is unpacked. */
export async function archiveFiles(archive: SourceFile): Promise<SourceFiles> {
  // A member that cannot be read matters only if the VM needs it: oVirt puts a file `pad` before each disk.
  const members = new Map<string, SourceFile | MinimeError>();
  let extended: Extended = {};
  for (let at = 0, count = 0; at === 0 || at < archive.size; count++) {
    if (count > limits.archiveFiles.value)
      throw damagedFile(archive.name, `It has more than ${limits.archiveFiles.value} files.`);
    const header = await archive.read(at, block);
    if (header.every((byte) => byte === 0)) break;
    const size = Number(extended.size ?? numberAt(header, 124, 12));
    if (!hasChecksum(header) || Number.isNaN(size))
      throw at === 0
        ? noArchive(archive.name, header)
        : damagedFile(archive.name, `No file begins at byte ${at}.`);
    const type = textAt(header, 156, 1);
    const isSparse = type === 'S' || extended.isSparse === true;
    if (type === 'S' && header[482] === 1) at = await lastMapBlock(archive, at);
    const member = archive.part(lastPart(extended.name ?? textAt(header, 0, 100)), at + block, size);
    extended =
      type === 'L' || type === 'x' ? extendedBy(archive.name, type, await member.whole(limits.ovfFile)) : {};
    if (isSparse) members.set(member.name, hasHoles(archive.name));
    else if (type === '0' || type === '') {
      const { name } = member;
      members.set(name, members.has(name) ? damagedFile(archive.name, `It has two files ${name}.`) : member);
    }
    at += block + Math.ceil(size / block) * block;
  }
  return {
    place: archive.name,
    names: [...members.keys()],
    open: async (name) => {
      const member = members.get(name) ?? damagedFile(archive.name, `It lacks ${name}.`);
      if (member instanceof MinimeError) throw member;
      return member;
    },
  };
}

/** Such a member is stored without its holes, so as a raw disk it would have its data at the wrong places. */
const hasHoles = (name: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `${name} has sparse files, which an OVA must not have.`,
    remedy: 'Unpack it with "tar -xf" into an empty folder, and import that folder.',
  });

const noArchive = (name: string, head: Buffer): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${name} is not an OVA.`,
    cause: `It is not a tar archive. Its first bytes show ${markIn(head) ?? 'no known format'}.`,
    remedy: 'If it is compressed, unpack it first.',
  });
