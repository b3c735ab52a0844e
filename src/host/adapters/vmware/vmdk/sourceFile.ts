import { MinimeError } from '../../../../contract/errors.ts';
import { type Limit, shownLimit } from '../../../../contract/limits.ts';

export const damagedFile = (name: string, cause: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${name} is damaged or incomplete.`,
    cause,
    remedy: 'Copy or export the VM again, while it is off.',
  });

/** A `FileHandle`, or a file on another machine. */
interface OpenFile {
  read(into: Buffer, at: number, length: number, position: number): Promise<{ bytesRead: number }>;
}

/** A file of a VMware VM, or a member of an archive. */
export class SourceFile {
  readonly name: string;
  readonly size: number;
  readonly #file: OpenFile;
  readonly #start: number;

  constructor(file: OpenFile, name: string, size: number, start = 0) {
    this.#file = file;
    this.name = name;
    this.size = size;
    this.#start = start;
  }

  mustHave(offset: number, length: number): void {
    if (!(offset >= 0 && offset + length <= this.size))
      throw damagedFile(this.name, `It has ${this.size} bytes, and should have at least ${offset + length}.`);
  }

  part(name: string, offset: number, size: number): SourceFile {
    this.mustHave(offset, size);
    return new SourceFile(this.#file, name, size, this.#start + offset);
  }

  /** Rejects if the file ends before. Zeros in place of what is missing would give a disk that only seems whole. */
  async readInto(into: Buffer, offset: number): Promise<Buffer> {
    this.mustHave(offset, into.length);
    for (let done = 0; done < into.length;) {
      const { bytesRead } = await this.#file.read(
        into,
        done,
        into.length - done,
        this.#start + offset + done,
      );
      if (bytesRead === 0) throw damagedFile(this.name, 'It became shorter while it was read.');
      done += bytesRead;
    }
    return into;
  }

  async read(offset: number, length: number): Promise<Buffer> {
    this.mustHave(offset, length);
    return await this.readInto(Buffer.allocUnsafe(length), offset);
  }

  async whole(limit: Limit): Promise<Buffer> {
    if (this.size > limit.value) throw damagedFile(this.name, `It is larger than ${shownLimit(limit)}.`);
    return await this.read(0, this.size);
  }

  async *pieces(signal: AbortSignal): AsyncGenerator<Buffer> {
    const most = 2 ** 20;
    for (let at = 0; at < this.size; at += most) {
      signal.throwIfAborted();
      yield await this.read(at, Math.min(most, this.size - at));
    }
  }
}

/** The files of one VM: those directly in a folder, or the members of an archive. */
export interface SourceFiles {
  /** For messages. */
  readonly place: string;
  readonly names: readonly string[];
  open(name: string): Promise<SourceFile>;
}

export const lastPart = (path: string): string => path.split(/[/\\]/).at(-1) ?? '';

/**
 * The name of the file that another one refers to. Only the last part of the path counts, so that a foreign VM cannot
 * have a file of this host copied into its disk. Windows and macOS ignore letter case.
 */
export function nameFor({ names, place }: SourceFiles, written: string): string {
  const wanted = lastPart(written);
  const folded = (name: string): string => name.normalize().toLowerCase();
  const [name, ...others] = names.includes(wanted)
    ? [wanted]
    : names.filter((one) => folded(one) === folded(wanted));
  if (name !== undefined && others.length === 0) return name;
  throw new MinimeError({
    kind: 'not-found',
    message: `The VM needs the file ${written.slice(0, 500)}, which is not in ${place}.`,
    cause: 'Only files that lie directly there are read.',
    remedy: 'Put all files of its disks there, also those of the VM that it is a linked clone of.',
  });
}
