import type { Readable, Writable } from 'node:stream';
import pLimit from 'p-limit';
import type { MinimeError } from '../../../../../contract/errors.ts';
import { copyBytes } from '../../../../util/copyBytes.ts';
import { inParts } from '../../wire/areas.ts';
import { closed, garbled, inTime, tooSlow, unreachable } from '../../wire/failures.ts';
import { Incoming } from '../../wire/incoming.ts';
import { Requests } from '../../wire/requests.ts';
import { cannot } from './output.ts';

/** Of version 3, which OpenSSH speaks. */
const types = {
  init: 1,
  version: 2,
  open: 3,
  close: 4,
  read: 5,
  write: 6,
  stat: 17,
  extended: 200,
  status: 101,
  handle: 102,
  data: 103,
  attributes: 105,
} as const;
/** These flags announce the size, the owner, the mode and the times, which OpenSSH always sends, in 28 bytes. */
const usualAttributes = 0xf;
const statuses = { ok: 0, noSuchFile: 2, failure: 4 } as const;
const openFlags = { read: 1, write: 2, change: 3 } as const;
/** Older servers send no more at once. */
const partSize = 2 ** 16;
const partsInFlight = 64;
const largestOtherAnswer = 2 ** 16;

function u32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
const u64 = (value: number): Buffer[] => [u32(Math.floor(value / 2 ** 32)), u32(value % 2 ** 32)];
const counted = (bytes: Buffer): Buffer[] => [u32(bytes.length), bytes];

/** `body`: after the first number, which is the status, or the length of a handle or of data. */
interface Answer {
  type: number;
  first: number;
  body: Buffer;
}

export type FileUse = keyof typeof openFlags;

export interface RemoteFile {
  /** Fills `target`. */
  read(target: Buffer, offset: number): Promise<void>;
  write(bytes: Buffer, offset: number): Promise<void>;
  /** After a write, it resolves once that is on the datastore. */
  close(): Promise<void>;
}

export interface SftpStreams {
  input: Writable;
  output: Readable;
  stop: () => void;
}

/** Reads and writes within files, with many requests in flight. */
export class Sftp {
  readonly #host: string;
  readonly #service: string;
  readonly #input: Writable;
  readonly #incoming: Incoming;
  /** With the buffer that data is read into. */
  readonly #requests: Requests<{ target: Buffer | undefined }, Answer>;
  readonly #inFlight = pLimit(partsInFlight);

  private constructor(host: string, { input, output, stop }: SftpStreams, timeoutMs: number) {
    const service = `SFTP on ${host}`;
    this.#host = host;
    this.#service = service;
    this.#input = input;
    this.#incoming = new Incoming(output, () => unreachable(service, 'The connection was closed.'));
    this.#requests = new Requests({ ms: timeoutMs, error: () => tooSlow(service, timeoutMs) }, stop);
  }

  static async over(host: string, streams: SftpStreams, timeoutMs: number): Promise<Sftp> {
    const sftp = new Sftp(host, streams, timeoutMs);
    try {
      await inTime(sftp.#greet(), sftp.#service, timeoutMs);
    } catch (error) {
      streams.stop();
      throw error;
    }
    sftp.#receive().catch((error: Error) => sftp.#requests.fail(error));
    return sftp;
  }

  get isBroken(): boolean {
    return this.#requests.failure !== undefined;
  }

  /** Never creates or shortens the file. */
  async open(path: string, use: FileUse): Promise<RemoteFile> {
    const opened = await this.#ask(types.open, [...counted(Buffer.from(path)), u32(openFlags[use]), u32(0)]);
    if (opened.type !== types.handle) throw this.#refusal(`open ${path}`, opened, 'busy');
    const handle = counted(opened.body.subarray(0, opened.first));
    const mustBeOk = (answer: Answer): void => {
      if (answer.type !== types.status || answer.first !== statuses.ok)
        throw this.#refusal(`${use} ${path}`, answer, 'storage');
    };
    const readPart = async (part: Buffer, offset: number): Promise<void> => {
      for (let done = 0; done < part.length;) {
        const rest = part.subarray(done);
        const answer = await this.#ask(
          types.read,
          [...handle, ...u64(offset + done), u32(rest.length)],
          rest,
        );
        if (answer.type !== types.data) throw this.#refusal(`read ${path}`, answer, 'storage');
        done += answer.first;
      }
    };
    const writePart = async (part: Buffer, offset: number): Promise<void> =>
      mustBeOk(await this.#ask(types.write, [...handle, ...u64(offset), ...counted(part)]));
    return {
      read: (target, offset) =>
        inParts(target, partSize, (part, at) => this.#inFlight(readPart, part, offset + at)),
      write: (bytes, offset) =>
        inParts(bytes, partSize, (part, at) => this.#inFlight(writePart, part, offset + at)),
      close: async () => {
        const flush = [...counted(Buffer.from('fsync@openssh.com')), ...handle];
        const flushed = use !== 'read' ? await this.#ask(types.extended, flush) : undefined;
        mustBeOk(await this.#ask(types.close, handle));
        // A host that does not know the request says so with another status.
        if (flushed?.first === statuses.failure) mustBeOk(flushed);
      },
    };
  }

  /** Returns the bytes of a file, and when it was last written, in Unix milliseconds. It needs no lock of the file. */
  async stat(path: string): Promise<{ size: number; at: number }> {
    const answer = await this.#ask(types.stat, counted(Buffer.from(path)));
    if (answer.type !== types.attributes) throw this.#refusal(`look at ${path}`, answer, 'storage');
    const { first, body } = answer;
    if ((first & usualAttributes) !== usualAttributes || body.length < 28)
      throw garbled(this.#service, `It does not say when ${path} was written.`);
    return { size: Number(body.readBigUInt64BE(0)), at: 1000 * body.readUInt32BE(24) };
  }

  close(): void {
    this.#requests.fail(closed(this.#service));
  }

  /** The protocol has one status for most failures. `likely`: what that one means here. */
  #refusal(what: string, { type, first, body }: Answer, likely: 'busy' | 'storage'): MinimeError {
    if (type !== types.status) return garbled(this.#service, `It sent an answer of type ${type}.`);
    const said = body.length < 4 ? '' : body.toString('utf8', 4, 4 + body.readUInt32BE(0));
    const trouble =
      first === statuses.noSuchFile ? 'not-found' : first === statuses.failure ? likely : 'tool-failed';
    return cannot(this.#host, what, `SFTP: ${said}`, trouble);
  }

  #ask(type: number, fields: Buffer[], target?: Buffer): Promise<Answer> {
    return this.#requests.add({ target }, (id) => {
      const size = fields.reduce((sum, { length }) => sum + length, 5);
      const message = Buffer.allocUnsafe(4 + size);
      let at = 0;
      for (const field of [u32(size), Buffer.of(type), u32(id), ...fields]) {
        copyBytes(field, message, at);
        at += field.length;
      }
      this.#input.write(message);
    });
  }

  async #greet(): Promise<void> {
    this.#input.write(Buffer.concat([u32(5), Buffer.of(types.init), u32(3)]));
    const header = await this.#incoming.take(5);
    const size = header.readUInt32BE(0);
    if (header[4] !== types.version || size < 5 || size > largestOtherAnswer)
      throw garbled(this.#service, 'It does not speak SFTP.');
    await this.#incoming.take(size - 1);
  }

  async #receive(): Promise<void> {
    for (;;) {
      const header = await this.#incoming.take(13);
      const size = header.readUInt32BE(0) - 9;
      const type = header.readUInt8(4);
      const id = header.readUInt32BE(5);
      const first = header.readUInt32BE(9);
      const request = this.#requests.get(id);
      const isData = type === types.data;
      const fits = isData
        ? size === first && size > 0 && size <= (request?.target?.length ?? 0)
        : size >= 0 && size <= largestOtherAnswer;
      if (request === undefined || !fits)
        throw garbled(this.#service, `Its answer of type ${type} fits no request.`);
      const body =
        isData && request.target !== undefined ? request.target.subarray(0, size) : Buffer.alloc(size);
      await this.#incoming.fill(body);
      this.#requests.answer(id, { type, first, body });
    }
  }
}
