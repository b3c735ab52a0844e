import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { at, switches } from '../host.ts';
import { spaced } from './descriptor.ts';
import { type Area, append } from './extents.ts';

const block = 65_536;
const headBytes = 512;

interface Head {
  id: string;
  /** The number after the slash of a changeId. Writes are stamped with it. */
  epoch: number;
  /** Changes before this epoch are forgotten. */
  since: number;
  /** A VM writes, so the stamps in the file are behind. */
  open: boolean;
}

const newId = (): string => spaced(`52${randomBytes(15).toString('hex')}`);

/** Changed block tracking of one link: for each block, the epoch of its last write. The file format is our own. */
export class Tracking {
  readonly head: Head;
  #stamps: Uint32Array;

  private constructor(head: Head, stamps: Uint32Array) {
    this.head = head;
    this.#stamps = stamps;
  }

  static fresh(size: number): Tracking {
    return new Tracking(
      { id: newId(), epoch: 1, since: 1, open: false },
      new Uint32Array(Math.ceil(size / block)),
    );
  }

  static load(path: string | undefined): Tracking | undefined {
    if (path === undefined || !existsSync(at(path))) return undefined;
    const file = readFileSync(at(path));
    const stamps = new Uint32Array(Uint8Array.from(file.subarray(headBytes)).buffer);
    return new Tracking(JSON.parse(file.toString('utf8', 0, headBytes)) as Head, stamps);
  }

  get changeId(): string {
    return `${this.head.id}/${this.head.epoch}`;
  }

  save(path: string, open: boolean): void {
    this.head.open = open;
    const head = Buffer.from(JSON.stringify(this.head).padEnd(headBytes));
    writeFileSync(at(path), Buffer.concat([head, Buffer.from(this.#stamps.buffer)]), { mode: 0o600 });
  }

  mark(offset: number, length: number): void {
    if (switches.trackingLies) return;
    this.#stamps.fill(this.head.epoch, Math.floor(offset / block), Math.ceil((offset + length) / block));
  }

  reset(size = this.#stamps.length * block): void {
    if (switches.resetChangesId) this.head.id = newId();
    this.head.since = ++this.head.epoch;
    this.#stamps = new Uint32Array(Math.ceil(size / block));
  }

  /** Undefined if it does not know that changeId. */
  changedSince(changeId: string, size: number): Area[] | undefined {
    const [, id, number] = /^(.*)\/(\d+)$/.exec(changeId) ?? [];
    const epoch = Number(number);
    if (this.head.open || id !== this.head.id || epoch < this.head.since || epoch > this.head.epoch)
      return undefined;
    const areas: Area[] = [];
    const length = switches.areasAreAligned ? block : block + 512;
    this.#stamps.forEach((stamp, index) => {
      if (stamp > epoch) append(areas, index * block, Math.min(length, size - index * block));
    });
    return areas;
  }
}
