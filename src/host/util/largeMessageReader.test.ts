import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LargeMessageReader } from './largeMessageReader.ts';

const framed = (bodies: Uint8Array[]) =>
  Buffer.concat(bodies.flatMap((body) => [Buffer.from(`Content-Length: ${body.length}\r\n\r\n`), body]));

async function read(input: Readable) {
  const [bodies, errors]: [Buffer[], string[]] = [[], []];
  const reader = new LargeMessageReader(input, {
    bodyFor: (length) => Buffer.alloc(length),
    decode: (body) => body as never,
  });
  reader.onError(({ message }) => errors.push(message));
  reader.listen((body) => bodies.push(body as never));
  await new Promise((resolve) => reader.onClose(resolve));
  return { bodies, errors };
}

it('finds the messages however the stream is cut', async () => {
  const messages = fc.array(fc.uint8Array({ minLength: 1, maxLength: 300 }));
  await fc.assert(
    fc.property(messages, fc.integer({ min: 1, max: 99 }), async (bodies, step) => {
      const all = framed(bodies);
      const chunks = Array.from({ length: Math.ceil(all.length / step) }, (_, at) =>
        all.subarray(at * step, (at + 1) * step),
      );
      expect(await read(Readable.from(chunks))).toEqual({
        bodies: bodies.map((body) => Buffer.from(body)),
        errors: [],
      });
    }),
  );
});

it.each(['x'.repeat(300), 'Welcome\r\n\r\n', 'Content-Length: -1\r\n\r\n', 'Content-Length: 0\r\n\r\n'])(
  'closes after %j',
  async (noise) => {
    const chunks = [Buffer.from(noise), framed([Buffer.of(1)])];
    expect(await read(Readable.from(chunks))).toEqual({
      bodies: [],
      errors: [expect.stringMatching(/^A message has no/)],
    });
  },
);

it('frees the chunks of a socket, and of no other stream', async () => {
  const body = randomBytes(8 * 2 ** 20);
  const server = createServer((other) => other.end(framed([body]))).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const chunks: Buffer[] = [];
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').on('data', (chunk: Buffer) =>
    chunks.push(chunk),
  );
  const { bodies } = await read(socket);
  server.close();
  expect(Buffer.concat(bodies).equals(body)).toBe(true);
  expect(chunks.some(({ length }) => length === 0)).toBe(true);

  const own = Array.from({ length: 100 }, () => framed([body.subarray(0, 20_000)]));
  await read(Readable.from(own));
  expect(own.some(({ length }) => length === 0)).toBe(false);
});
