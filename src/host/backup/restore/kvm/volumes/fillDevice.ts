import { MiB } from '../../../../../util/units.ts';
import type { ClaimedDevice } from '../../../../ports/volumes.ts';
import { blockBytes, blockCount, isZero } from '../../../images/blocks.ts';
import { type JobTarget, runsOf } from '../../../images/jobs/job.ts';
import type { Patches } from '../../patches.ts';

/** The most that is zeroed between two looks at whether the restore was cancelled. */
const punchBytes = 4096 * MiB;
const scrubBlocks = 64;
const zeros = Buffer.alloc(blockBytes);

/**
 * Writes a disk to a block device. Unlike a new file, a device shows its old data wherever nothing is written, so all
 * the rest is zeroed. The first block comes last: until then, no program takes the device for a whole disk.
 */
export class DeviceFiller implements JobTarget {
  readonly #device: ClaimedDevice;
  readonly #signal: AbortSignal;
  /** One bit for each block that has been written. */
  readonly #written: Uint8Array;
  readonly #first: Buffer;
  #isPunched = false;

  constructor(device: ClaimedDevice, signal: AbortSignal) {
    this.#device = device;
    this.#signal = signal;
    this.#written = new Uint8Array(Math.ceil(blockCount(device.size) / 8));
    this.#first = Buffer.alloc(Math.min(blockBytes, device.size));
  }

  /** The first write. `mark` is what the device begins with until `finish`. */
  async begin(mark: Buffer = Buffer.alloc(0)): Promise<void> {
    await this.#device.write(0, Buffer.concat([mark], this.#first.length));
    await this.#device.flush();
  }

  /** Lets the device zero itself, if it can. That is quick, and frees the space of a thin volume. */
  async punch(): Promise<void> {
    const { size } = this.#device;
    for (let at = blockBytes; at < size; at += punchBytes) {
      this.#signal.throwIfAborted();
      if (!(await this.#device.punch(at, Math.min(punchBytes, size - at)))) return;
    }
    this.#isPunched = true;
  }

  async write({ blocks, data }: { blocks: readonly number[]; data: Buffer }): Promise<void> {
    for (const { index, count, first } of runsOf(blocks))
      await this.#put(first, data.subarray(index * blockBytes, (index + count) * blockBytes));
  }

  async patch(patches: Patches | undefined): Promise<void> {
    for (const [offset, block] of patches ?? []) await this.#put(offset / blockBytes, block);
  }

  /** Zeroes what was not written. It reads first, since writing zeros would fill a thin volume. `onShare`: 0 to 1. */
  async scrub(onShare: (share: number) => void): Promise<void> {
    const { size } = this.#device;
    const total = blockCount(size);
    const buffer = Buffer.allocUnsafe(scrubBlocks * blockBytes);
    for (let block = 1; block < total && !this.#isPunched;) {
      this.#signal.throwIfAborted();
      let count = 0;
      while (count < scrubBlocks && block + count < total && !this.#has(block + count)) count++;
      const offset = block * blockBytes;
      const old = buffer.subarray(0, Math.min(count * blockBytes, size - offset));
      if (count > 0) {
        await this.#zeroData(offset, await this.#device.read(offset, old));
        onShare((block + count) / total);
      }
      block += Math.max(count, 1);
    }
    await this.#device.flush();
  }

  get needsScrub(): boolean {
    return !this.#isPunched;
  }

  async finish(): Promise<void> {
    await this.#device.write(0, this.#first);
    await this.#device.flush();
  }

  async #zeroData(offset: number, old: Buffer): Promise<void> {
    for (let at = 0; at < old.length; at += blockBytes) {
      const block = old.subarray(at, at + blockBytes);
      if (!isZero(block)) await this.#device.write(offset + at, zeros.subarray(0, block.length));
    }
  }

  async #put(first: number, data: Buffer): Promise<void> {
    const count = blockCount(data.length);
    for (let block = first; block < first + count; block++)
      this.#written[block >>> 3] = (this.#written[block >>> 3] ?? 0) | (1 << (block & 7));
    const offset = first * blockBytes;
    // The last block of the disk may be short, and the device longer.
    const length = Math.min(count * blockBytes, this.#device.size - offset);
    const whole = data.length < length ? Buffer.concat([data], length) : data;
    const held = first === 0 ? whole.copy(this.#first) : 0;
    await this.#device.write(offset + held, whole.subarray(held));
  }

  #has(block: number): boolean {
    return ((this.#written[block >>> 3] ?? 0) & (1 << (block & 7))) !== 0;
  }
}
