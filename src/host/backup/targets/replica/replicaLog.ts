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
 * The log is a sequence of records, one for each job, which is a batch of changed blocks. A record has:
 *
 * | part | bytes | content |
 * |---|---|---|
 * | prefix | 4 | the length of the head |
 * | | 4 | the length of the data |
 * | | 32 | the SHA-256 of head and data |
 * | head | | JSON: the disk, the numbers of the blocks, and a mark for each that says how it changes |
 * | data | | the changed pieces of the blocks |
 */

/** Where each field of the prefix begins. */
const offsets = { headLength: 0, dataLength: 4, checksum: 8 };
const prefixBytes = offsets.checksum + hashBytes;
const mostHeadBytes = 4096;

export type LoggedJob = Omit<ReplicaParams<'job'>, 'uuid'>;

const headSchema = replicaCalls.job.params.omit({ uuid: true, bytes: true });

const checksumOf = (head: Buffer, data: Buffer): Buffer =>
  createHash('sha256').update(head).update(data).digest();

export const damagedLog = new MinimeError({
  kind: 'storage',
  message: 'The log of its replica is damaged, so the replica is compared anew.',
  remedy: 'Check the storage of the host that keeps it.',
});

/**
 * Holds the passes of a replica until they are whole, so that its images only ever go from one state of the
 * VM to another. `OpenReplica` appends the jobs, and reads them back to write them into the images.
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
    const prefixAndHead = Buffer.concat([Buffer.alloc(offsets.checksum), checksumOf(head, bytes), head]);
    prefixAndHead.writeUInt32BE(head.length, offsets.headLength);
    prefixAndHead.writeUInt32BE(bytes.length, offsets.dataLength);
    // The room is reserved before the first wait, because several jobs may be appended at a time.
    const at = this.bytes;
    this.bytes += prefixAndHead.length + bytes.length;
    await writeAll(this.#file, at, prefixAndHead);
    await writeAll(this.#file, at + prefixAndHead.length, bytes);
  }

  /**
   * Yields the logged jobs, and throws `damagedLog` at a damaged record. If `what` is `heads`, the data of
   * the jobs is neither read nor checked.
   */
  async *read(what: 'heads' | 'all'): AsyncGenerator<LoggedJob, void> {
    for (let at = 0; at < this.bytes;) {
      // The length of the head is not known yet, so this reads as much as the longest head would need.
      const start = await readAll(this.#file, at, Buffer.alloc(prefixBytes + mostHeadBytes));
      const head = start.subarray(prefixBytes, prefixBytes + start.readUInt32BE(offsets.headLength));
      const dataLength = start.readUInt32BE(offsets.dataLength);
      const checksum = start.subarray(offsets.checksum, prefixBytes);
      const job = headSchema.safeParse(parseJson(head.toString())).data;
      if (job === undefined || dataLength > mostJobBytes) throw damagedLog;
      at += prefixBytes + head.length;
      const bytes = await readAll(this.#file, at, Buffer.allocUnsafe(what === 'all' ? dataLength : 0));
      if (what === 'all' && !checksumOf(head, bytes).equals(checksum)) throw damagedLog;
      at += dataLength;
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
