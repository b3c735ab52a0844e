import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Image } from '../image.ts';
import { Incoming } from './incoming.ts';
import * as nbd from './protocol.ts';

export type Disk = Pick<Image, 'size' | 'read'>;

/** The connection to a client: two streams, or one socket as both. */
export interface Client {
  input: Readable;
  output: NodeJS.WritableStream;
}

/** More than any client requests at once; QEMU requests at most 32 MiB. */
const maximumRead = 64 * 2 ** 20;
const maximumOption = 8192;
/** Of a text in an answer. The protocol allows 4096 bytes. */
const maximumText = 1000;
/** Bytes read from a disk at once. */
const pieceBytes = 2 ** 20;
/** NBD uses the error numbers of Linux. */
const errors = { notPermitted: 1, io: 5, invalid: 22 } as const;

/**
 * Serves a disk that is not a file on this host to QEMU, read-only, on a socket in its own folder, for any
 * number of clients. `onError` gets the reason of a failed read, since NBD transmits only a number.
 */
export async function serveDisk(
  disk: Disk & Pick<Image, 'close'>,
  onError: (error: unknown) => void,
): Promise<{ socket: string; close: () => Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-nbd-'));
  const socket = join(folder, 'socket');
  const open = new Set<Socket>();
  const server = createServer((client) => {
    open.add(client);
    client.on('close', () => open.delete(client));
    // A client that breaks the protocol or disconnects loses only its own connection.
    serveClient({ input: client, output: client }, async () => disk, onError).catch(() => client.destroy());
  });
  server.listen(socket);
  await once(server, 'listening');
  return {
    socket,
    close: async () => {
      for (const client of open) client.destroy();
      server.close();
      await disk.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/**
 * Serves one client until it disconnects. Rejects if it does so without notice, or breaks the protocol.
 * `open`: opens the disk that the client asks for by name. If that fails, the client is told why.
 */
export async function serveClient(
  { input, output }: Client,
  open: (name: string) => Promise<Disk>,
  onError: (error: unknown) => void,
): Promise<void> {
  const incoming = new Incoming();
  const leave = (): void => incoming.fail(new Error('the client has left'));
  input.on('data', (chunk: Buffer) => incoming.push(chunk));
  for (const end of ['end', 'close', 'error']) input.on(end, leave);
  output.on('error', leave);
  const disk = await negotiate(output, incoming, open);
  if (disk === undefined) {
    output.end();
    return;
  }
  for (;;) {
    const request = await incoming.take(28);
    const [type, cookie] = [request.readUInt16BE(6), request.subarray(8, 16)];
    const [offset, length] = [Number(request.readBigUInt64BE(16)), request.readUInt32BE(24)];
    if (request.readUInt32BE(0) !== nbd.magic.request || type === nbd.commands.write) break;
    if (type === nbd.commands.disconnect) break;
    const reply = (error: number, data: Buffer = Buffer.alloc(0)): void => {
      const head = Buffer.concat([nbd.encodeNumber(nbd.magic.simpleReply), nbd.encodeNumber(error), cookie]);
      output.write(Buffer.concat([head, data]));
    };
    if (type === nbd.commands.flush) reply(0);
    else if (type !== nbd.commands.read) reply(errors.notPermitted);
    else if (length > maximumRead || offset + length > disk.size) reply(errors.invalid);
    // Not awaited: the next request may arrive meanwhile.
    else
      readAll(disk, offset, length).then(
        (data) => reply(0, data),
        (error: unknown) => {
          onError(error);
          reply(errors.io);
        },
      );
  }
  output.end();
}

/** Resolves with the disk that the client wants to read. Undefined if it wants none. */
async function negotiate(
  output: NodeJS.WritableStream,
  incoming: Incoming,
  open: (name: string) => Promise<Disk>,
): Promise<Disk | undefined> {
  const greeting = Buffer.alloc(18);
  greeting.writeBigUInt64BE(nbd.magic.greeting, 0);
  greeting.writeBigUInt64BE(nbd.magic.option, 8);
  greeting.writeUInt16BE(nbd.clientFlags, 16);
  output.write(greeting);
  await incoming.take(4);
  for (;;) {
    const header = await incoming.take(16);
    const [option, length] = [header.readUInt32BE(8), header.readUInt32BE(12)];
    if (header.readBigUInt64BE(0) !== nbd.magic.option || length > maximumOption) return undefined;
    const asked = await incoming.take(length);
    const answer = (type: number, data: Buffer = Buffer.alloc(0)): void => {
      output.write(nbd.encodeOptionReply(option, type, data));
    };
    if (option === nbd.options.go || option === nbd.options.info) {
      const disk = await open(nbd.decodeText(asked)).catch((error: unknown) => {
        answer(nbd.unknownExport, Buffer.from(reasonOf(error)));
        return undefined;
      });
      if (disk === undefined) continue;
      const info = Buffer.alloc(12);
      info.writeUInt16BE(nbd.infoExport, 0);
      info.writeBigUInt64BE(BigInt(disk.size), 2);
      info.writeUInt16BE(nbd.readOnlyExport, 10);
      answer(nbd.optionReplies.info, info);
      answer(nbd.optionReplies.ack);
      if (option === nbd.options.go) return disk;
    } else if (option === nbd.options.abort) {
      answer(nbd.optionReplies.ack);
      return undefined;
    } else answer(nbd.unsupported);
  }
}

/** In one line, since QEMU writes it to its log. */
function reasonOf(error: unknown): string {
  const { message, cause = '', remedy = '' } = toErrorInfo(error);
  return `${message} ${cause} ${remedy}`.replace(/\s+/g, ' ').trim().slice(0, maximumText);
}

async function readAll(disk: Disk, offset: number, length: number): Promise<Buffer> {
  const pieces: Buffer[] = [];
  for (let done = 0; done < length; done += pieceBytes)
    pieces.push(await disk.read(offset + done, Math.min(pieceBytes, length - done)));
  return Buffer.concat(pieces);
}
