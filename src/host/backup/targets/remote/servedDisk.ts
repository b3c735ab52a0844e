import pLimit from 'p-limit';
import { blockBytes, blockCount, hashBytes } from '../../images/blocks.ts';
import { lengthOf } from '../../images/jobs/job.ts';
import { threads } from '../../images/jobs/threads.ts';
import { transfer } from '../../images/jobs/transfer.ts';
import type { DraftDisk } from '../repository/repository.ts';
import { decodeJob, encodeKnown, garbled } from './jobBytes.ts';
import type { CallParams } from './protocol.ts';
import { giveBack } from './spareMemory.ts';

/** Each takes a buffer, however little was sent. */
const writesAtOnce = 6;

/** A disk of a point that a host makes on this machine. Checks what that host sends. */
export class ServedDisk {
  readonly disk: DraftDisk;
  readonly #size: number;
  readonly #inTurn = pLimit(writesAtOnce);
  /** Blocks. */
  #received = 0;

  constructor(disk: DraftDisk, size: number) {
    this.disk = disk;
    this.#size = size;
  }

  async known(blocks: readonly number[]): Promise<Buffer> {
    this.#mustHave(blocks);
    return encodeKnown(await this.disk.sink.known(blocks));
  }

  async job(sent: CallParams<'draft.job'>): Promise<void> {
    this.#mustHave(sent.blocks);
    // Nothing is hashed here, so one is enough.
    this.#received += sent.blocks.length;
    threads.prepare(this.#received);
    const write = async (data: Buffer): Promise<void> => {
      const job = decodeJob(sent, data);
      giveBack(sent.bytes);
      await this.disk.sink.write(job);
    };
    await this.#inTurn(() => threads.withBuffer(lengthOf(sent.blocks, this.#size), write));
  }

  /** Hosts up to 0.3.0 send whole blocks. */
  async blocks(
    { first, count, length, bytes }: CallParams<'draft.write'>,
    signal: AbortSignal,
  ): Promise<void> {
    const [start, data] = [first * blockBytes, bytes.subarray(count * hashBytes)];
    const isWhole =
      count === blockCount(length) && length === Math.min(count * blockBytes, this.#size - start);
    if (!isWhole || ![0, length].includes(data.length)) throw garbled();
    const read = async (offset: number, wanted: number): Promise<Buffer> =>
      data.subarray(offset - start, offset - start + wanted);
    const section = { first, ranges: [{ start: 0, end: count }], areZeros: data.length === 0 };
    await this.#inTurn(() => transfer({ size: this.#size, read }, this.disk.sink, [section], { signal }));
  }

  #mustHave(blocks: readonly number[]): void {
    if (!blocks.every((block, index) => block < (blocks[index + 1] ?? blockCount(this.#size))))
      throw garbled();
  }
}
