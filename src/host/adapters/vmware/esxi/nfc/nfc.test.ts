import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createConnection, createServer } from 'node:net';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { MinimeError } from '../../../../../contract/errors.ts';
import { unreachable } from '../../wire/failures.ts';
import { Incoming } from '../../wire/incoming.ts';
import { passOnDirectly, shakeHands } from './connect.ts';
import { classic, framed, type Link, magic, payload, types } from './messages.ts';
import { openNfcReader } from './nfcReader.ts';

const service = 'NFC on esx1';
const content = randomBytes(2 * 2 ** 20 + 1024);

/** `answer`: what the host sends after a message. Undefined closes the connection. */
function linkTo(answer: (message: Buffer) => Buffer | undefined): Link {
  const stream = new PassThrough();
  return {
    incoming: new Incoming(stream, () => unreachable(service, 'closed')),
    send: async (message) => {
      const bytes = stream.writable ? answer(message) : undefined;
      if (bytes === undefined) stream.end();
      else stream.write(bytes);
    },
    destroy: () => stream.destroy(),
  };
}

const piece = (id: number, offset: number, length: number, from: number, to: number): Buffer =>
  Buffer.concat([
    framed(types.read, id, payload(44, { 16: BigInt(offset), 24: length, 28: from, 32: to - from })),
    content.subarray(offset + from, offset + to),
  ]);

/** Sends the last sector of a read first. Only the second and third chunk are allocated. */
function honestAnswer(type: number, id: number, body: Buffer): Buffer {
  if (type === types.open) return framed(type, id, payload(60, { 28: BigInt(content.length), 36: 512 }));
  if (type === types.allocation)
    return Buffer.concat([framed(type, id, payload(48, { 32: 32n, 44: 1 })), Buffer.of(0b110, 0, 0, 0)]);
  if (type !== types.read) return framed(type, id, body);
  const offset = Number(body.readBigUInt64LE(16));
  const length = body.readUInt32LE(24);
  const last = piece(id, offset, length, length - 512, length);
  return length === 512 ? last : Buffer.concat([last, piece(id, offset, length, 0, length - 512)]);
}

type Change = (honest: Buffer, request: { type: number; id: number; body: Buffer }) => Buffer | undefined;

function open(change: Change = (honest) => honest, timeoutMs = 30_000) {
  const answer = (message: Buffer): Buffer | undefined => {
    if (message.readUInt32LE(0) !== magic) return Buffer.alloc(0);
    const request = {
      type: message.readUInt32LE(4),
      id: message.readUInt32LE(12),
      body: message.subarray(16),
    };
    return change(honestAnswer(request.type, request.id, request.body), request);
  };
  const connect = async () => ({ link: linkTo(answer), version: 11 });
  return openNfcReader('[a] w/w.vmdk', { service, timeoutMs, connect });
}
const refusal = (id: number): Buffer => framed(types.error, id, payload(16));

test('reads any bytes from pieces that come in any order', async () => {
  const reader = await open();
  for (const [offset, length] of [
    [0, content.length],
    [511, 2],
    [2 ** 20 - 1, 2 ** 20 + 7],
    [77, 0],
  ] as const)
    expect((await reader.read(offset, length)).equals(content.subarray(offset, offset + length))).toBe(true);
  await expect(reader.read(content.length, 1)).rejects.toMatchObject({ kind: 'invalid-input' });
  expect(await reader.allocated()).toEqual([
    { start: 2 ** 16, length: 2 ** 17 },
    { start: 2 ** 21, length: 1024 },
  ]);
  await reader.close();
  await expect(reader.read(0, 1)).rejects.toMatchObject({ kind: 'cancelled' });
});

test('a piece that comes twice does not pass for a whole read', async () => {
  const twice = (id: number): Buffer =>
    Buffer.concat([piece(id, 0, 1024, 0, 512), piece(id, 0, 1024, 0, 512)]);
  const reader = await open((honest, { type, id }) => (type === types.read ? twice(id) : honest));
  await expect(reader.read(0, 1024)).rejects.toMatchObject({ kind: 'tool-failed' });
});

test('does without large buffers and without the map if the host refuses them', async () => {
  const reader = await open((honest, { type, id, body }) =>
    type === types.allocation || (type === types.begin && body.readUInt32LE(4) > 0) ? refusal(id) : honest,
  );
  expect(await reader.allocated()).toEqual([{ start: 0, length: content.length }]);
  expect(await reader.read(5, 5)).toEqual(content.subarray(5, 10));
  await reader.close();
});

test.each([
  ['refuses the pool', types.pool, refusal],
  ['refuses the open', types.open, refusal],
  ['hangs up', types.open, () => undefined],
])('does without large buffers if the host %s', async (_, at, answer) => {
  let isLarge = false;
  const reader = await open((honest, { type, id, body }) => {
    if (type === types.begin) isLarge = body.readUInt32LE(4) > 0;
    return isLarge && type === at ? answer(id) : honest;
  });
  expect(await reader.read(5, 5)).toEqual(content.subarray(5, 10));
  await reader.close();
});

test('takes a sector size of 0 for 512', async () => {
  const reader = await open((honest, { type, id }) =>
    type === types.open ? framed(type, id, payload(60, { 28: BigInt(content.length) })) : honest,
  );
  expect(await reader.read(5, 5)).toEqual(content.subarray(5, 10));
  await reader.close();
});

test('a read without an answer ends at its time limit, or when the disk is closed', async () => {
  const silent: Change = (honest, { type }) => (type === types.read ? Buffer.alloc(0) : honest);
  await expect((await open(silent, 200)).read(0, 1)).rejects.toMatchObject({ kind: 'timeout' });
  const reader = await open(silent);
  await Promise.all([expect(reader.read(0, 1)).rejects.toMatchObject({ kind: 'cancelled' }), reader.close()]);
});

test.each([
  [2, [43, 33, 51, 52]],
  [5, [43, 33, 51, 54, 'minime', 'backup', 52]],
  [11, [43, 33, 51, 54, 'minime', 'backup', 55, 52]],
])('greets a host of version %i with what that one knows', async (version, expected) => {
  const sent: unknown[] = [];
  const answers = new Map<unknown, Buffer>([
    [33, classic(36)],
    [51, classic(51, version)],
    [52, classic(52)],
  ]);
  const link = linkTo((message) => {
    sent.push(message.length === 264 ? message.readUInt32LE(0) : message.toString());
    return answers.get(sent.at(-1)) ?? Buffer.alloc(0);
  });
  expect(await shakeHands(link, service)).toBe(version);
  expect(sent).toEqual(expected);
});

test('any damaged message gives the right bytes, or a clear error', async () => {
  const damage = fc.record({ id: fc.nat(5), at: fc.nat(59), bits: fc.integer({ min: 1, max: 255 }) });
  await fc.assert(
    fc.property(damage, async ({ id, at, bits }) => {
      // Without a checksum of its own, the protocol cannot tell damaged data. So the damage is in the first 60 bytes.
      const change: Change = (honest, request) => {
        if (request.id === id && at < honest.length) honest.writeUInt8(honest.readUInt8(at) ^ bits, at);
        return honest;
      };
      const readsRight = async (): Promise<boolean> => {
        const reader = await open(change, 25);
        await reader.allocated();
        return (await reader.read(512, 2048)).equals(content.subarray(512, 2560));
      };
      expect(await readsRight().catch((error: unknown) => error instanceof MinimeError)).toBe(true);
    }),
    { numRuns: 300 },
  );
});

/** A host that keeps its answers to reads until the test sends them. */
async function openHolding() {
  const stream = new PassThrough();
  const held: Buffer[] = [];
  const link: Link = {
    incoming: new Incoming(stream, () => unreachable(service, 'closed')),
    send: async (message) => {
      if (message.readUInt32LE(0) !== magic) return;
      const answer = honestAnswer(message.readUInt32LE(4), message.readUInt32LE(12), message.subarray(16));
      if (message.readUInt32LE(4) === types.read) held.push(answer);
      else stream.write(answer);
    },
    destroy: () => undefined,
  };
  const connect = vi
    .fn<() => Promise<{ link: Link; version: number }>>()
    .mockResolvedValueOnce({ link, version: 11 })
    .mockRejectedValue(unreachable(service, 'off'));
  return {
    stream,
    held,
    connect,
    reader: await openNfcReader('[a] w/w.vmdk', { service, timeoutMs: 30_000, connect }),
  };
}

test('fills shared memory from many reads, of which the host sees eight at a time', async () => {
  const { stream, held, reader } = await openHolding();
  const shared = Buffer.from(new SharedArrayBuffer(128 * 1024));
  const reads = Array.from({ length: 128 }, (_, index) =>
    reader.read(index * 1024, 1024, shared.subarray(index * 1024)),
  );
  for (let round = 0; round < 16; round++) {
    await nextTurn();
    expect(held).toHaveLength(8);
    const answers = Buffer.concat(held.splice(0));
    for (let at = 0; at < answers.length; at += 101) {
      stream.write(answers.subarray(at, at + 101));
      await nextTurn();
    }
  }
  await Promise.all(reads);
  expect(shared.equals(content.subarray(0, shared.length))).toBe(true);
});

test('leaves the buffer of a failed read alone', async () => {
  const { stream, held, reader } = await openHolding();
  const into = Buffer.alloc(512);
  const read = reader.read(0, 512, into);
  await nextTurn();
  stream.write(held[0].subarray(0, 60));
  await nextTurn();
  await Promise.all([reader.close(), expect(read).rejects.toMatchObject({ kind: 'cancelled' })]);
  stream.write(held[0].subarray(60));
  await nextTurn();
  expect(into).toEqual(Buffer.alloc(512));
});

test('many reads share one attempt to connect again', async () => {
  const { stream, connect, reader } = await openHolding();
  stream.destroy();
  await nextTurn();
  await Promise.all(
    Array.from({ length: 128 }, () =>
      expect(reader.read(0, 512)).rejects.toMatchObject({ kind: 'unreachable' }),
    ),
  );
  expect(connect).toHaveBeenCalledTimes(2);
});

test('a socket that passes data on directly still pauses, resumes and ends', async () => {
  const server = createServer((other) => other.end(Buffer.concat([content, content]))).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = createConnection((server.address() as AddressInfo).port, '127.0.0.1');
  passOnDirectly(socket);
  const incoming = new Incoming(socket, () => unreachable(service, 'closed'));
  for (let round = 0; round < 2; round++) {
    await expect.poll(() => socket.readableLength).toBeGreaterThan(0);
    expect((await incoming.take(content.length)).equals(content)).toBe(true);
  }
  await expect(incoming.take(1)).rejects.toMatchObject({ kind: 'unreachable' });
  server.close();
});
