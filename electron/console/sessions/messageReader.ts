import type { Readable } from 'node:stream';
import { AbstractMessageReader, type DataCallback, type Disposable, type Message } from 'vscode-jsonrpc/node';
import { limits } from '../../../src/contract/limits.ts';

/** In bytes. The section of 2,000 VMs has about 2 MiB, so a larger message is a defect or an attack. */
const MAX_MESSAGE = limits.hostMessage.value;
/** In bytes. A header only has the length of the message, and perhaps its type. */
const MAX_HEADER = 1024;
const HEADER_END = '\r\n\r\n';

/**
 * Splits what a host sends into messages. The reader of vscode-jsonrpc trusts the other end: it searches an
 * endless header again for each chunk, and if the stream breaks in the middle of a message, it keeps that
 * half and a timer forever.
 */
export class BoundedMessageReader extends AbstractMessageReader {
  readonly #stream: Readable;
  #callback: DataCallback = () => undefined;
  #chunks: Buffer[] = [];
  /** Bytes in `#chunks`. */
  #size = 0;
  /** Length of the message that is arriving. Null until its header is complete. */
  #length: number | null = null;

  constructor(stream: Readable) {
    super();
    this.#stream = stream;
  }

  listen(callback: DataCallback): Disposable {
    this.#callback = callback;
    this.#stream.on('data', this.#take);
    this.#stream.on('close', () => this.fireClose());
    return { dispose: () => this.#stop() };
  }

  override dispose(): void {
    this.#stop();
    super.dispose();
  }

  #stop(): void {
    this.#stream.off('data', this.#take);
    this.#keep(Buffer.alloc(0));
  }

  readonly #take = (chunk: Buffer): void => {
    this.#chunks.push(chunk);
    this.#size += chunk.length;
    try {
      while (this.#size > 0 && this.#readOne());
    } catch (error) {
      this.fireError(error);
    }
  };

  /** False if a header or a message is still incomplete. */
  #readOne(): boolean {
    if (this.#length === null) {
      const bytes = this.#all();
      const end = bytes.indexOf(HEADER_END);
      if (end === -1) {
        if (bytes.length <= MAX_HEADER) return false;
        throw new Error('A message has no header.');
      }
      this.#length = lengthIn(bytes.toString('latin1', 0, end));
      this.#keep(bytes.subarray(end + HEADER_END.length));
    }
    if (this.#size < this.#length) return false;
    const bytes = this.#all();
    const body = bytes.toString('utf8', 0, this.#length);
    this.#keep(bytes.subarray(this.#length));
    this.#length = null;
    this.#callback(JSON.parse(body) as Message);
    return true;
  }

  #all(): Buffer {
    const [first] = this.#chunks;
    return this.#chunks.length === 1 && first !== undefined ? first : Buffer.concat(this.#chunks);
  }

  #keep(rest: Buffer): void {
    this.#chunks = [rest];
    this.#size = rest.length;
  }
}

function lengthIn(header: string): number {
  const length = Number(/^content-length: *(\d+)$/im.exec(header)?.[1]);
  if (!(length <= MAX_MESSAGE)) throw new Error('A message has no valid length, or is too large.');
  return length;
}
