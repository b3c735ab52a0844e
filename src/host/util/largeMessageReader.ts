import type { Readable } from 'node:stream';
import { AbstractMessageReader, type DataCallback, type Disposable, type Message } from 'vscode-jsonrpc/node';
import { freeChunk } from './freeChunk.ts';

const longestHeader = 200;

export interface Bodies {
  /** Memory for a message of this many bytes. Throws if it is too long. */
  bodyFor: (length: number) => Buffer;
  decode: (body: Buffer) => Message;
}

/**
 * Reads what `WholeMessageWriter` writes, into memory that the caller can use again. The library's reader keeps all chunks
 * of a message and joins them in new memory. With disk data, collecting those takes a third of the processor.
 */
export class LargeMessageReader extends AbstractMessageReader {
  readonly #input: Readable;
  readonly #bodies: Bodies;
  #header = '';
  #body: Buffer | undefined;
  #filled = 0;

  constructor(input: Readable, bodies: Bodies) {
    super();
    this.#input = input;
    this.#bodies = bodies;
  }

  listen(onMessage: DataCallback): Disposable {
    const onData = (chunk: Buffer): void => {
      try {
        this.#take(chunk, onMessage);
        freeChunk(this.#input, chunk);
      } catch (error) {
        this.#input.off('data', onData).destroy(error as Error);
      }
    };
    this.#input.on('error', (error) => this.fireError(error)).on('close', () => this.fireClose());
    this.#input.on('data', onData);
    return { dispose: () => void this.#input.off('data', onData) };
  }

  #take(chunk: Buffer, onMessage: DataCallback): void {
    for (let at = 0; at < chunk.length;) {
      const body = this.#body;
      if (body === undefined) {
        this.#addToHeader(String.fromCharCode(chunk[at++] ?? 0));
        continue;
      }
      const copied = chunk.copy(body, this.#filled, at);
      at += copied;
      this.#filled += copied;
      if (this.#filled < body.length) return;
      [this.#header, this.#body, this.#filled] = ['', undefined, 0];
      onMessage(this.#bodies.decode(body));
    }
  }

  #addToHeader(character: string): void {
    this.#header += character;
    if (this.#header.length > longestHeader) throw new Error('A message has no header.');
    if (character !== '\n' || !this.#header.endsWith('\r\n\r\n')) return;
    const length = /^Content-Length: ([1-9]\d*)\r$/im.exec(this.#header)?.[1];
    if (length === undefined) throw new Error('A message has no length.');
    this.#body = this.#bodies.bodyFor(Number(length));
  }
}
