import { AbstractMessageWriter, type Message, type MessageWriter } from 'vscode-jsonrpc/node';

/** Of two parts, the second is large, and is written without a copy. */
export type Encoded = Buffer | [Buffer, Buffer];

/**
 * Writes each message in one piece. The writer of vscode-jsonrpc writes its length first and then waits, so every
 * program on the way to the other end wakes twice.
 */
export class WholeMessageWriter extends AbstractMessageWriter implements MessageWriter {
  readonly #output: NodeJS.WritableStream;
  readonly #encode: (message: Message) => Encoded;

  constructor(
    output: NodeJS.WritableStream,
    encode: (message: Message) => Encoded = (message) => Buffer.from(JSON.stringify(message)),
  ) {
    super();
    this.#output = output;
    this.#encode = encode;
    output.on('error', (error) => this.fireError(error));
    output.on('close', () => this.fireClose());
  }

  async write(message: Message): Promise<void> {
    const encoded = this.#encode(message);
    const [body, rest] = Array.isArray(encoded) ? encoded : [encoded];
    const header = Buffer.from(`Content-Length: ${body.length + (rest?.length ?? 0)}\r\n\r\n`);
    const first = Buffer.concat([header, body]);
    if (rest !== undefined) this.#output.write(first);
    await new Promise<void>((resolve, reject) => {
      this.#output.write(rest ?? first, (error) =>
        error === undefined || error === null ? resolve() : reject(error),
      );
    });
  }

  end(): void {
    this.#output.end();
  }
}
