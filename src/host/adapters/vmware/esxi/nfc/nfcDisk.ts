import { MinimeError } from '../../../../../contract/errors.ts';
import { settle } from '../../../../../util/time.ts';
import { garbled, tooSlow } from '../../wire/failures.ts';
import { Requests } from '../../wire/requests.ts';
import { classic, classicTypes, framed, headerSize, type Link, magic, payload, types } from './messages.ts';

const largestPayload = 4096;
const goodbyeMs = 5000;
/** Read-only, and with its parents. */
const openFlags = 0x80_0e;

/** The host has answered a request with an error. That ends the connection. */
export class Refusal extends MinimeError {
  constructor(service: string, file: string, request: number, details: Buffer) {
    super({
      kind: 'tool-failed',
      message: `${service} refused to ${request === types.read ? 'read' : 'open'} ${file}.`,
      cause: 'The disk is missing, damaged or being written, or the host has too many such connections.',
      remedy: 'Look for "NFC" in /var/log/hostd.log on that host.',
      details: `Request ${request}: ${details.subarray(0, 32).toString('hex')}`,
    });
  }
}

interface Request {
  type: number;
  /** Reads what follows the payload of an answer. True if the request needs no further answer. */
  rest(answer: Buffer): Promise<boolean>;
  /** The least size of that payload. */
  size: number;
}

/** One disk, open on one connection. */
export class NfcDisk {
  size = 0;
  sector = 512;
  readonly #link: Link;
  readonly #service: string;
  readonly #file: string;
  readonly #requests: Requests<Request, Buffer>;
  #handle = 0n;

  /** `file`: `[datastore] web/web.vmdk`. */
  constructor(link: Link, file: string, { service, timeoutMs }: { service: string; timeoutMs: number }) {
    this.#link = link;
    this.#service = service;
    this.#file = file;
    this.#requests = new Requests({ ms: timeoutMs, error: () => tooSlow(service, timeoutMs) }, (error) => {
      link.incoming.abandon(error);
      link.destroy();
    });
    this.#receive().catch((error: Error) => this.#requests.fail(error));
  }

  get isBroken(): boolean {
    return this.#requests.failure !== undefined;
  }

  /** `buffer`: the size of the host's buffers, or 0 for its default. */
  async open(version: number, buffer: number): Promise<void> {
    await this.#ask(types.begin, payload(16, { 4: buffer, 8: buffer === 0 ? 0 : 4 }));
    await this.#ask(types.socketOptions, payload(12));
    if (version >= 9) await this.#ask(types.pool, payload(4, { 0: 1 }));
    const path = Buffer.from(this.#file);
    const body = payload(60, { 0: path.length, 16: 2, 20: openFlags });
    const answer = await this.#ask(types.open, body, { size: 40, after: path });
    this.#handle = answer.readBigUInt64LE(8);
    this.size = Number(answer.readBigUInt64LE(28));
    this.sector = answer.readUInt32LE(36) || 512;
    if (Number.isSafeInteger(this.size) && [512, 4096].includes(this.sector) && this.size % this.sector === 0)
      return;
    const error = garbled(
      this.#service,
      `It describes a disk of ${this.size} bytes in sectors of ${this.sector}.`,
    );
    this.#requests.fail(error);
    throw error;
  }

  /** Whole sectors, at most 1 MiB. The answer comes in pieces, in any order. */
  async read(target: Buffer, offset: number): Promise<void> {
    const { length } = target;
    const pieces: [number, number][] = [];
    let missing = length;
    const rest = async (answer: Buffer): Promise<boolean> => {
      const from = answer.readUInt32LE(28);
      const to = from + answer.readUInt32LE(32);
      const isOurs = answer.readBigUInt64LE(16) === BigInt(offset) && answer.readUInt32LE(24) === length;
      const isNew = pieces.every(([start, end]) => to <= start || end <= from);
      const isCompressed = answer.readUInt32LE(12) !== 0;
      if (!isOurs || !isNew || isCompressed || to === from || to > length || (to - from) % 512 !== 0)
        throw garbled(this.#service, 'It sent data that was not asked for.');
      pieces.push([from, to]);
      await this.#link.incoming.fill(target.subarray(from, to));
      missing -= to - from;
      return missing === 0;
    };
    const body = payload(44, {
      0: this.#handle,
      8: 1,
      16: BigInt(offset),
      24: length,
      32: length,
      36: length,
    });
    await this.#ask(types.read, body, { size: 36, rest });
  }

  /** One bit for each chunk, the lowest first. It is set if any of the chunk is allocated. */
  async allocation(start: number, chunk: number, count: number): Promise<Buffer> {
    const bitmap = Buffer.alloc(Math.ceil(count / 32) * 4);
    const rest = async (answer: Buffer): Promise<boolean> => {
      if (answer.readBigUInt64LE(32) !== BigInt(count) || answer.readUInt32LE(44) * 4 !== bitmap.length)
        throw garbled(this.#service, 'Its map of allocated blocks has another size than was asked for.');
      await this.#link.incoming.fill(bitmap);
      return true;
    };
    const body = payload(48, { 0: this.#handle, 16: BigInt(chunk), 24: BigInt(start), 32: BigInt(count) });
    await this.#ask(types.allocation, body, { size: 48, rest });
    return bitmap;
  }

  /** Waits until the host has let go of the disk, since its snapshot cannot be removed before. */
  async close(reason: Error): Promise<void> {
    const goodbye = async (): Promise<void> => {
      await this.#ask(types.close, payload(8, { 0: this.#handle }));
      await this.#ask(types.end, payload(4));
      await this.#link.send(classic(classicTypes.goodbye));
    };
    if (this.#requests.isIdle) await settle(goodbye(), goodbyeMs);
    this.#requests.fail(reason);
  }

  #ask(
    type: number,
    body: Buffer,
    { size = 0, rest = async () => true, after }: Partial<Request> & { after?: Buffer } = {},
  ): Promise<Buffer> {
    return this.#requests.add({ type, size, rest }, (id) => {
      void this.#link.send(framed(type, id, body));
      if (after !== undefined) void this.#link.send(after);
    });
  }

  async #receive(): Promise<void> {
    const { incoming } = this.#link;
    for (;;) {
      const header = await incoming.take(headerSize);
      const type = header.readUInt32LE(4);
      const size = header.readUInt32LE(8);
      const id = header.readUInt32LE(12);
      if (header.readUInt32LE(0) !== magic || size > largestPayload)
        throw garbled(this.#service, 'It sent something that is no message of NFC.');
      const answer = await incoming.take(size);
      const request = this.#requests.get(id);
      if (type === types.error) throw new Refusal(this.#service, this.#file, request?.type ?? 0, answer);
      if (request?.type !== type || size < request.size)
        throw garbled(this.#service, `Its answer of type ${type} fits no request.`);
      if (await request.rest(answer)) this.#requests.answer(id, answer);
      if (type === types.end) return;
    }
  }
}
