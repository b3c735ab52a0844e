import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { localFiles } from '../../../../files/localFiles.ts';
import { diskSteps } from '../../../util/atomicFile.ts';
import { parseJson } from '../../../util/json.ts';
import { withoutLinks } from '../../../util/unfollowing.ts';
import { hashBytes } from '../../images/blocks.ts';
import { readAll, writeAll } from '../../images/rawImage.ts';
import { mostJobBytes } from '../remote/jobBytes.ts';
import { type ReplicaParams, replicaCalls } from './replicaCalls.ts';

/*
 * The log is a sequence of records, one for each job. A record has the lengths of its head and its data in
 * four bytes each, the SHA-256 of head and data, the head in JSON, and the data.
 */

const prefixBytes = 8 + hashBytes;
const mostHeadBytes = 4096;

export type LoggedJob = Omit<ReplicaParams<'job'>, 'uuid'>;

const headSchema = replicaCalls.job.params.omit({ uuid: true, bytes: true });

export const damagedLog = new MinimeError({
  kind: 'storage',
  message: 'The log of its replica is damaged, so the replica is compared anew.',
  remedy: 'Check the storage of the host that keeps it.',
});

/**
 * Holds the passes of a replica until they are whole, so that its images only ever go from one state of the
 * VM to another.
 */
export class ReplicaLog {
  /** The length of the log, including what is not committed yet. */
  bytes: number;
  readonly #file: FileHandle;

  private constructor(file: FileHandle, bytes: number) {
    this.#file = file;
    this.bytes = bytes;
  }

  /** Opens or creates the log, and drops whatever follows the committed `bytes`. */
  static async open(path: string, bytes: number): Promise<ReplicaLog> {
    const file = await localFiles.open(path, withoutLinks(constants.O_RDWR | constants.O_CREAT), 0o600);
    try {
      await file.truncate(bytes);
      await diskSteps.flushFolder(dirname(path));
      return new ReplicaLog(file, bytes);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  async append({ target, blocks, marks, bytes }: LoggedJob): Promise<void> {
    const head = Buffer.from(JSON.stringify({ target, blocks, marks }));
    const start = Buffer.concat([
      Buffer.alloc(8),
      createHash('sha256').update(head).update(bytes).digest(),
      head,
    ]);
    start.writeUInt32BE(head.length, 0);
    start.writeUInt32BE(bytes.length, 4);
    // The room is reserved before the first wait, because several jobs may be appended at a time.
    const at = this.bytes;
    this.bytes += start.length + bytes.length;
    await writeAll(this.#file, at, start);
    await writeAll(this.#file, at + start.length, bytes);
  }

  /**
   * Yields the logged jobs, and throws `damagedLog` at a damaged record. With `heads`, their data is neither
   * read nor checked.
   */
  async *read(what: 'heads' | 'all'): AsyncGenerator<LoggedJob, void> {
    for (let at = 0; at < this.bytes; ) {
      const start = await readAll(this.#file, at, Buffer.alloc(prefixBytes + mostHeadBytes));
      const head = start.subarray(prefixBytes, prefixBytes + start.readUInt32BE(0));
      const length = start.readUInt32BE(4);
      const job = headSchema.safeParse(parseJson(head.toString())).data;
      if (job === undefined || length > mostJobBytes) throw damagedLog;
      at += prefixBytes + head.length;
      const bytes = await readAll(this.#file, at, Buffer.allocUnsafe(what === 'all' ? length : 0));
      if (
        what === 'all' &&
        !createHash('sha256').update(head).update(bytes).digest().equals(start.subarray(8, prefixBytes))
      )
        throw damagedLog;
      at += length;
      yield { ...job, bytes };
    }
  }

  flush(): Promise<void> {
    return this.#file.datasync();
  }

  /** Cuts the log to this length, and closes it. */
  async close(bytes: number): Promise<void> {
    try {
      await this.#file.truncate(bytes);
    } finally {
      await this.#file.close();
    }
  }
}
