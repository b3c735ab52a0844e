/**
 * Takes chance out of this process. Disks and restore points are real files, and Node's threads finish calls to them in
 * any order. So here each call is carried out at once. Random IDs, by
 * which the host program sorts some things, are the same in each case.
 *
 * Import it before the host program, and only in a process that does nothing else.
 */
import crypto from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

let draws = 0;
const randomBytes = (length: number): Buffer =>
  crypto.createHash('shake128', { outputLength: length }).update(` ${draws++}`).digest();
const fraction = (): number => randomBytes(4).readUInt32BE() / 2 ** 32;

/** Each atomic write draws a UUID. It depends only on the number of its draw, so later cases need not calculate it. */
const uuids = new Map<number, string>();

function randomUUID(): string {
  const draw = draws;
  const uuid =
    uuids.get(draw) ??
    randomBytes(15)
      .toString('hex')
      .replace(/(.{8})(.{4})(.{3})(.{3})/, '$1-$2-4$3-8$4-');
  uuids.set(draw, uuid);
  draws = draw + 1;
  return uuid;
}

/** A program that dies with its host closes nothing. */
const openFiles = new Set<OpenFile>();

export async function beginCase(): Promise<void> {
  draws = 0;
  for (const file of openFiles) await file.close();
}

/** As much of a `FileHandle` as the host program uses. */
class OpenFile {
  fd: number;

  constructor(fd: number) {
    this.fd = fd;
    openFiles.add(this);
  }

  async read(buffer: Buffer, offset = 0, length = buffer.length - offset, position: number | null = null) {
    return { buffer, bytesRead: fs.readSync(this.fd, buffer, offset, length, position) };
  }

  async write(buffer: Buffer, offset?: number, length?: number, position?: number) {
    return { buffer, bytesWritten: fs.writeSync(this.fd, buffer, offset, length, position) };
  }

  async readFile(encoding?: BufferEncoding) {
    return fs.readFileSync(this.fd, encoding);
  }

  async writeFile(data: string | Buffer) {
    fs.writeFileSync(this.fd, data);
  }

  stat = async (options?: fs.StatOptions) => fs.fstatSync(this.fd, options);
  truncate = async (size: number) => fs.ftruncateSync(this.fd, size);
  chmod = async (mode: number) => fs.fchmodSync(this.fd, mode);
  utimes = async (accessed: Date, modified: Date) => fs.futimesSync(this.fd, accessed, modified);
  sync = async () => undefined;
  datasync = async () => undefined;

  async close() {
    if (openFiles.delete(this)) fs.closeSync(this.fd);
    this.fd = -1;
  }
}

for (const name of Object.keys(fs.promises)) {
  const atOnce = Reflect.get(fs, `${name}Sync`) as ((...given: unknown[]) => unknown) | undefined;
  if (atOnce !== undefined) Reflect.set(fs.promises, name, async (...given: unknown[]) => atOnce(...given));
}
Object.assign(fs.promises, {
  open: async (path: string, flags = 'r', mode?: number) => new OpenFile(fs.openSync(path, flags, mode)),
});
Object.assign(crypto, {
  randomBytes,
  randomInt: (first: number, end?: number) =>
    Math.floor(end === undefined ? fraction() * first : first + fraction() * (end - first)),
  randomUUID,
});
// A site asks this after each timer, to wait for such calls.
process.getActiveResourcesInfo = () => [];
syncBuiltinESMExports();
