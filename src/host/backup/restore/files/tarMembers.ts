import { MinimeError } from '../../../../contract/errors.ts';
import { textOf } from './byteNames.ts';

/* Reads and writes the little of POSIX's tar format that a download needs. GNU tar writes it when it keeps xattrs. */

const block = 512;
/** The extended header holds a file's attributes. The guest decides how many there are. */
const mostHeaderBytes = 64 * 2 ** 20;

export interface Member {
  /** From the packed folder on, without `./` or a slash at its end. */
  path: string;
  kind: 'folder' | 'link' | 'hard link' | 'other';
  /** What a link leads to. For a hard link, that is an earlier member with its `./`. */
  target: string;
}

const kinds: Readonly<Record<string, Member['kind']>> = { 5: 'folder', 2: 'link', 1: 'hard link' };
const padded = (bytes: number): number => Math.ceil(bytes / block) * block;

const broken = (): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: 'libguestfs has sent an archive that cannot be read.',
    remedy: 'Download smaller folders, or restore the disk.',
  });

function fieldOf(header: Buffer, start: number, length: number): string {
  const field = header.subarray(start, start + length);
  return textOf(field.includes(0) ? field.subarray(0, field.indexOf(0)) : field);
}

/** The records `LENGTH KEY=VALUE` of an extended header that say where a member is and ends. */
function recordsIn(content: Buffer): Map<string, string> {
  const records = new Map<string, string>();
  for (let at = 0; at < content.length;) {
    const [start, length, key = ''] = /^(\d+) ([^=]*)/.exec(content.toString('latin1', at, at + 40)) ?? [];
    if (start === undefined || Number(length) <= start.length) throw broken();
    if (['path', 'linkpath', 'size'].includes(key))
      records.set(key, textOf(content.subarray(at + start.length + 1, at + Number(length) - 1)));
    at += Number(length);
  }
  return records;
}

/** Hands out a stream in pieces of wanted sizes. */
class Pieces {
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(chunks: AsyncIterator<Buffer>) {
    this.#chunks = chunks;
  }

  async *pass(bytes: number): AsyncGenerator<Buffer> {
    for (let left = bytes; left > 0;) {
      if (this.#rest.length === 0) {
        const next = await this.#chunks.next();
        if (next.done === true) throw broken();
        this.#rest = next.value;
      }
      const piece = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(piece.length);
      left -= piece.length;
      yield piece;
    }
  }

  async take(bytes: number): Promise<Buffer> {
    const pieces: Buffer[] = [];
    for await (const piece of this.pass(bytes)) pieces.push(piece);
    return Buffer.concat(pieces);
  }
}

/** The members of an archive that `keep` accepts, unchanged, and without the archive's end, so that more can follow. */
export async function* membersOf(
  archive: AsyncIterable<Buffer>,
  keep: (member: Member) => boolean,
): AsyncGenerator<Buffer> {
  const chunks = archive[Symbol.asyncIterator]();
  const pieces = new Pieces(chunks);
  try {
    let extended: Buffer[] = [];
    let records = new Map<string, string>();
    for (let header = await pieces.take(block); header.some(Boolean); header = await pieces.take(block)) {
      const type = fieldOf(header, 156, 1);
      const size = Number(records.get('size') ?? Number.parseInt(fieldOf(header, 124, 12), 8));
      if (!Number.isSafeInteger(size) || size < 0 || (type === 'x' && size > mostHeaderBytes)) throw broken();
      if (type === 'x') {
        const content = await pieces.take(padded(size));
        [extended, records] = [[header, content], recordsIn(content.subarray(0, size))];
        continue;
      }
      const path = (records.get('path') ?? fieldOf(header, 0, 100)).replace(/^\.\/|\/$/g, '');
      const target = records.get('linkpath') ?? fieldOf(header, 157, 100);
      const isKept = keep({ path, kind: kinds[type] ?? 'other', target });
      if (isKept) yield Buffer.concat([...extended, header]);
      for await (const piece of pieces.pass(padded(size))) if (isKept) yield piece;
      [extended, records] = [[], new Map()];
    }
    // Only the end of the stream shows whether tar could read everything.
    while ((await chunks.next()).done !== true);
  } finally {
    await chunks.return?.();
  }
}

/** A file of text as a member. Its name has less than 100 bytes. */
export function textMember(name: string, text: string): Buffer {
  const size = Buffer.byteLength(text);
  const member = Buffer.alloc(block + padded(size));
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, '0')}\0`;
  member.write(`./${name}`);
  const numbers = [
    octal(0o644, 7),
    octal(0, 7),
    octal(0, 7),
    octal(size, 11),
    octal(Math.floor(Date.now() / 1000), 11),
  ];
  member.write(`${numbers.join('')}${' '.repeat(8)}0`, 100);
  member.write('ustar\u000000', 257);
  member.write(
    octal(
      member.reduce((sum, byte) => sum + byte, 0),
      6,
    ),
    148,
  );
  member.write(text, block);
  return member;
}

export const endOfArchive = (): Buffer => Buffer.alloc(2 * block);
