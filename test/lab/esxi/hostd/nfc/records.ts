import type { TLSSocket } from 'node:tls';
import { note, record, until } from '../host.ts';

/** The connection has ended, or is to end. */
export class HangUp extends Error {}

export function violation(what: string): HangUp {
  note('refused', `NFC: ${what}`);
  return new HangUp(what);
}

/** What a client sends, record by record: Node hands on each TLS record by itself. */
export class Records {
  readonly #queue: Buffer[] = [];
  #isClosed = false;
  #wake = (): void => undefined;

  constructor(socket: TLSSocket) {
    const close = (): void => {
      this.#isClosed = true;
      this.#wake();
    };
    socket.on('error', close).on('end', close).on('close', close);
    socket.on('data', (bytes: Buffer) => {
      this.#queue.push(bytes);
      this.#wake();
    });
  }

  async next(): Promise<Buffer> {
    for (;;) {
      if (record.isolated) await until(() => !record.isolated);
      const bytes = this.#queue.shift();
      if (bytes !== undefined) return bytes;
      if (this.#isClosed) throw new HangUp();
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** Unless `mayShare`, the record must end with these bytes. */
  async take(length: number, mayShare = false): Promise<Buffer> {
    const bytes = await this.next();
    if (bytes.length < length)
      return Buffer.concat([bytes, await this.take(length - bytes.length, mayShare)]);
    if (bytes.length > length) {
      if (!mayShare) await this.stall();
      this.#queue.unshift(bytes.subarray(length));
    }
    return bytes.subarray(0, length);
  }

  /** A host does not see the rest of a record, and waits for it for ever. */
  async stall(): Promise<never> {
    violation('two messages in one TLS record');
    for (;;) await this.next();
  }
}
