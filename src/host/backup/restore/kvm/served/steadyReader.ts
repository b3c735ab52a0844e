import type { Clock } from '../../../../ports/clock.ts';
import type { Renewable } from '../../../targets/repository/images/renewable.ts';
import type { DiskReader } from '../../../targets/repository/repository.ts';
import { isLost } from '../../../targets/repository/trouble.ts';

const retryMs = 2000;

type Reader = DiskReader & Renewable;

export interface SteadyOptions {
  clock: Pick<Clock, 'sleep'>;
  /** Ends all waiting. */
  signal: AbortSignal;
  /** Gets the reason why the disk cannot be read now. */
  onWait: (error: unknown) => void;
}

/**
 * A disk in a repository that is opened again whenever the connection to it breaks. Until that succeeds, its
 * readers wait: a guest that got errors instead would lose data.
 */
export class SteadyReader implements Pick<DiskReader, 'read' | 'hashes'> {
  readonly #open: () => Promise<Reader>;
  readonly #options: SteadyOptions;
  #reader: Promise<Reader>;

  private constructor(open: () => Promise<Reader>, first: Reader, options: SteadyOptions) {
    this.#open = open;
    this.#options = options;
    this.#reader = Promise.resolve(first);
  }

  /** Rejects if the disk cannot be opened now. */
  static async open(open: () => Promise<Reader>, options: SteadyOptions): Promise<SteadyReader> {
    return new SteadyReader(open, await open(), options);
  }

  read(offset: number, length: number): Promise<Buffer> {
    return this.#use((reader) => reader.read(offset, length));
  }

  hashes(firstBlock: number, count: number): Promise<Buffer> {
    return this.#use((reader) => reader.hashes(firstBlock, count));
  }

  readonly renew = (): Promise<void> => this.#use(async (reader) => reader.renew?.());

  /** Call it after the signal. */
  async close(): Promise<void> {
    await (await this.#reader).close();
  }

  async #use<T>(work: (reader: Reader) => Promise<T>): Promise<T> {
    for (;;) {
      const opened = this.#reader;
      const reader = await opened;
      try {
        return await work(reader);
      } catch (error) {
        if (!isLost(error)) throw error;
        // The first of several readers opens the disk for all of them.
        if (this.#reader !== opened) continue;
        this.#reader = this.#openAgain(error);
        // The connection may stand although the program that opens the image hangs.
        reader.close().catch(() => undefined);
      }
    }
  }

  async #openAgain(why: unknown): Promise<Reader> {
    const { clock, signal, onWait } = this.#options;
    onWait(why);
    for (;;) {
      // Not at once: to unmount a backup disk, the cluster ends all processes that use it, and tries again a
      // second later.
      await clock.sleep(retryMs, signal);
      signal.throwIfAborted();
      try {
        return await this.#open();
      } catch (error) {
        onWait(error);
      }
    }
  }
}
