import { free } from '../../../images/deadBuffers.ts';

export interface CachedFrame {
  key: string;
  records: Promise<Buffer>;
  bytes?: Buffer;
  users: number;
}

/** Unpacked frames. One with scattered changes serves many reads. Each is freed when it leaves, so its users are counted. */
export class FrameCache {
  /** The one that was used longest ago comes first. */
  readonly #frames = new Map<string, CachedFrame>();
  readonly #mostBytes: number;
  #bytes = 0;

  constructor(mostBytes: number) {
    this.#mostBytes = mostBytes;
  }

  has(key: string): boolean {
    return this.#frames.has(key);
  }

  take(key: string, make: () => Promise<Buffer>): CachedFrame {
    const frame: CachedFrame = this.#frames.get(key) ?? {
      key,
      users: 0,
      records: make().then((bytes) => {
        frame.bytes = bytes;
        this.#bytes += bytes.length;
        return bytes;
      }),
    };
    frame.users++;
    this.#frames.delete(key);
    this.#frames.set(key, frame);
    return frame;
  }

  /** Once its `records` have settled. An error is forgotten: the store may work again. */
  giveBack(frame: CachedFrame, isSpent: boolean): void {
    frame.users--;
    if (isSpent || frame.bytes === undefined) this.#drop(frame);
    for (const oldest of this.#frames.values()) {
      if (this.#bytes <= this.#mostBytes) break;
      this.#drop(oldest);
    }
  }

  #drop({ key, users, bytes = Buffer.alloc(0) }: CachedFrame): void {
    if (users > 0) return;
    this.#frames.delete(key);
    this.#bytes -= bytes.length;
    free(bytes);
  }
}
