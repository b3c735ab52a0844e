import type { Readable, Writable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  createMessageConnection,
  type Message,
  type MessageConnection,
  StreamMessageReader,
} from 'vscode-jsonrpc/node';
import { limits } from '../../contract/limits.ts';
import { oneAtATime } from '../../util/queue.ts';
import { LargeMessageReader } from './largeMessageReader.ts';
import { type Encoded, WholeMessageWriter } from './wholeMessageWriter.ts';

/**
 * Enough for the largest definition allowed on a quorum disk (`readBounded.ts`) in base64, with its
 * envelope.
 */
const maximumWaiting = limits.peerMessages.value;

/** Converts messages to bytes and back. */
export interface Codec {
  encode(message: Message): Encoded;
  decode(body: Buffer): Message;
  /** Only if messages carry disk data. */
  memoryFor?: (length: number) => Buffer;
}

const json: Codec = {
  encode: (message) => Buffer.from(JSON.stringify(message)),
  decode: (body) => JSON.parse(body.toString()) as Message,
};

/**
 * JSON-RPC with another host. Closes if more unprocessed data arrives than any honest host sends, in one
 * message or in many, so that a hostile host cannot exhaust the memory of this one. It then looks as if the
 * other host had closed the connection. With `mostUnread`, the same happens if the other end keeps asking, but
 * does not read the answers.
 */
export function boundedConnection(
  input: Readable,
  output: NodeJS.WritableStream,
  {
    maximum = maximumWaiting,
    codec = json,
    mostUnread = Number.POSITIVE_INFINITY,
  }: { maximum?: number; codec?: Codec; mostUnread?: number } = {},
): MessageConnection {
  let waiting = 0;
  const release = ({ length }: { length: number }): void => {
    waiting -= `Content-Length: ${length}\r\n\r\n`.length + length;
  };
  const decode = (body: Uint8Array): Message => {
    release(body);
    return codec.decode(Buffer.from(body.buffer, body.byteOffset, body.length));
  };
  const inTurn = oneAtATime();
  // The connection processes one message in each turn of the event loop, and keeps the others until then.
  const decodeAtOnce = (body: Buffer): Message => {
    void inTurn(() => nextTurn().then(() => release(body)));
    return codec.decode(body);
  };
  const tooMuch = (): Error => new Error(`More than ${maximum} bytes came at once.`);
  const { memoryFor } = codec;
  const reader =
    memoryFor === undefined
      ? new StreamMessageReader(input, {
          contentTypeDecoder: { name: 'application/json', decode: (body) => Promise.resolve(decode(body)) },
        })
      : new LargeMessageReader(input, {
          decode: decodeAtOnce,
          bodyFor: (length) => {
            if (length > maximum) throw tooMuch();
            return memoryFor(length);
          },
        });
  input.on('data', (chunk: Buffer) => {
    waiting += chunk.length;
    if (waiting > maximum) input.destroy(tooMuch());
  });
  const encode = (message: Message): Encoded => {
    const { writableLength: unread = 0 } = output as Partial<Writable>;
    if (unread > mostUnread) input.destroy(new Error(`More than ${mostUnread} bytes were not read.`));
    return codec.encode(message);
  };
  return createMessageConnection(reader, new WholeMessageWriter(output, encode));
}
