import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { NbdClient } from './client.ts';
import { Incoming } from './incoming.ts';
import * as nbd from './protocol.ts';

const size = 2 ** 20;

/** Offers a disk, and leaves it to `serve` to answer requests, honestly or not. */
async function clientOf(serve: (incoming: Incoming, socket: Socket) => Promise<unknown>): Promise<NbdClient> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-nbd-client-'));
  const server = createServer((socket) => {
    const incoming = new Incoming();
    socket.on('data', (chunk: Buffer) => incoming.push(chunk));
    socket.on('error', () => undefined);
    const offer = async (): Promise<void> => {
      const greeting = Buffer.alloc(18);
      greeting.writeBigUInt64BE(nbd.magic.greeting, 0);
      greeting.writeBigUInt64BE(nbd.magic.option, 8);
      socket.write(greeting);
      const header = (await incoming.take(20)).subarray(4);
      await incoming.take(header.readUInt32BE(12));
      const info = Buffer.alloc(12);
      info.writeBigUInt64BE(BigInt(size), 2);
      socket.write(nbd.encodeOptionReply(nbd.options.go, nbd.optionReplies.info, info));
      socket.write(nbd.encodeOptionReply(nbd.options.go, nbd.optionReplies.ack, Buffer.alloc(0)));
      await serve(incoming, socket);
    };
    void offer();
  });
  const socket = join(folder, 'socket');
  server.listen(socket);
  await once(server, 'listening');
  onTestFinished(async () => {
    server.close();
    await rm(folder, { recursive: true });
  });
  return await NbdClient.open({ socket, name: '', what: 'the disk vda' });
}

const cookieOf = (request: Buffer): Buffer => request.subarray(8, 16);

function simpleReply(cookie: Buffer, data: Buffer): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32BE(nbd.magic.simpleReply);
  return Buffer.concat([head, cookie, data]);
}

function chunk(cookie: Buffer, type: number, payload: Buffer): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32BE(nbd.magic.structuredReply);
  head.writeUInt16BE(nbd.doneFlag, 4);
  head.writeUInt16BE(type, 6);
  return Buffer.concat([head, cookie, nbd.encodeNumber(payload.length), payload]);
}

it('thousands of replies that arrive at once each reach their request', async () => {
  const count = 10_000;
  const client = await clientOf(async (incoming, socket) => {
    const replies: Buffer[] = [];
    while (replies.length < count) {
      const request = await incoming.take(28);
      replies.push(simpleReply(cookieOf(request), request.subarray(22, 24)));
    }
    socket.write(Buffer.concat(replies.reverse()));
    await incoming.take(28);
    socket.end();
  });
  const read = await Promise.all(Array.from({ length: count }, (_, offset) => client.read(offset, 2)));
  expect(read.every((data, offset) => data.readUInt16BE() === offset)).toBe(true);
  await client.close();
});

const excess = Buffer.concat([Buffer.alloc(8), Buffer.alloc(513, 1)]);
const largeHole = Buffer.concat([Buffer.alloc(8), nbd.encodeNumber(513)]);
it.each<[string, (cookie: Buffer) => Buffer]>([
  ['closes the connection in the middle of a reply', (cookie) => simpleReply(cookie, Buffer.alloc(100))],
  ['speaks another protocol', () => Buffer.alloc(16, 'HTTP/1.1')],
  ['answers what nobody has asked', () => simpleReply(Buffer.alloc(8, 7), Buffer.alloc(512))],
  ['sends more than it was asked for', (cookie) => chunk(cookie, nbd.chunks.offsetData, excess)],
  [
    'sends less than it was asked for',
    (cookie) => chunk(cookie, nbd.chunks.offsetData, excess.subarray(0, -2)),
  ],
  ['sends nothing', (cookie) => chunk(cookie, 0, Buffer.alloc(0))],
  ['claims a larger hole than it was asked for', (cookie) => chunk(cookie, nbd.chunks.offsetHole, largeHole)],
  ['reports an error without its number', (cookie) => chunk(cookie, nbd.errorBit, Buffer.alloc(0))],
])('all requests reject if the server %s', async (_, answer) => {
  const client = await clientOf(async (incoming, socket) => {
    socket.end(answer(cookieOf(await incoming.take(28))));
  });
  const place = Buffer.alloc(1024);
  const reading = await Promise.allSettled([client.read(0, 512, place), client.read(512, 512)]);
  const lost = { status: 'rejected', reason: { kind: 'unreachable' } };
  expect(reading).toMatchObject([lost, lost]);
  await expect(client.read(0, 512)).rejects.toMatchObject({ kind: 'unreachable' });
  expect(place.subarray(512).every((byte) => byte === 0)).toBe(true);
  await client.close();
});
