import { free } from '../../../images/deadBuffers.ts';

export interface Held {
  key: object;
  /** The byte of the file after which it is of no use. */
  end: number;
  content: Promise<Buffer>;
  bytes?: Buffer;
  users: number;
}

/**
 * What a reader has downloaded or unpacked, and will need again. All of it shares one budget. Each buffer is freed when it
 * leaves, so its users are counted.
 */
export class HeldBytes {
  mostBytes: number;
  /** The one that was used longest ago comes first. */
  readonly #all = new Map<object, Held>();
  #bytes = 0;

  constructor(mostBytes: number) {
    this.mostBytes = mostBytes;
  }

  has(key: object): boolean {
    return this.#all.has(key);
  }

  take(key: object, end: number, make: () => Promise<Buffer>): Held {
    const held: Held = this.#all.get(key) ?? {
      key,
      end,
      users: 0,
      content: make().then((bytes) => {
        held.bytes = bytes;
        this.#bytes += bytes.length;
        return bytes;
      }),
    };
    held.users++;
    this.#all.delete(key);
    this.#all.set(key, held);
    return held;
  }

  /** Once its `content` has settled. An error is forgotten: the store may work again. */
  giveBack(held: Held, isSpent: boolean): void {
    held.users--;
    if (isSpent || held.bytes === undefined) this.#drop(held);
    for (const oldest of this.#all.values()) {
      if (this.#bytes <= this.mostBytes) break;
      this.#drop(oldest);
    }
  }

  /** Nothing before this byte of the file will be read any more. */
  dropBefore(offset: number): void {
    for (const held of this.#all.values()) if (held.end <= offset) this.#drop(held);
  }

  #drop({ key, users, bytes = Buffer.alloc(0) }: Held): void {
    if (users > 0) return;
    this.#all.delete(key);
    this.#bytes -= bytes.length;
    free(bytes);
  }
}
