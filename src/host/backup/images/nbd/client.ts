import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { Extent } from '../blocks.ts';
import type { Image } from '../image.ts';
import { type Connection, connectTo, type NbdExport, silenceMs } from './connection.ts';
import { bounded, type Errors } from './errors.ts';
import type { Incoming } from './incoming.ts';
import * as nbd from './protocol.ts';

const nothing = Buffer.alloc(0);

/** What a server reports about consecutive bytes, in one metadata context. */
interface Status {
  length: number;
  flags: number;
}

interface Pending {
  /** Receives the data of a read. Undefined for requests that return none. */
  data?: Buffer | undefined;
  offset: number;
  /** How much of the data is there, from its beginning. QEMU sends the parts in order. */
  received: number;
  extents: Status[];
  error?: Error;
  resolve: () => void;
  reject: (error: Error) => void;
}

/** One export of an NBD server on a Unix socket. Requests may overlap. */
export class NbdClient implements Image {
  readonly size: number;
  readonly #socket: Socket;
  readonly #incoming: Incoming;
  readonly #errors: Errors;
  readonly #pending = new Map<number, Pending>();
  readonly #hasContext: boolean;
  readonly #readFlags: number;
  #cookie = 0;
  #closed: Error | undefined;

  private constructor({ socket, incoming, errors, size, hasContext, readFlags }: Connection) {
    this.#readFlags = readFlags;
    this.size = size;
    this.#socket = socket;
    this.#incoming = incoming;
    this.#errors = errors;
    this.#hasContext = hasContext;
    socket.on('timeout', () => {
      // `close` waits until the server has closed the connection too.
      if (this.#pending.size > 0 || this.#closed !== undefined)
        this.destroy(errors.lost(`it has not answered for ${silenceMs / 1000} s`));
    });
    this.#receive();
  }

  /** Rejects like `connectTo`. */
  static async open(from: NbdExport): Promise<NbdClient> {
    return new NbdClient(await connectTo(from));
  }

  async read(offset: number, length: number, into?: Buffer): Promise<Buffer> {
    const data = into?.subarray(0, length) ?? Buffer.allocUnsafe(length);
    await this.#request(nbd.commands.read, offset, length, { data });
    return data;
  }

  async write(offset: number, data: Buffer): Promise<void> {
    await this.#request(nbd.commands.write, offset, data.length, { payload: data });
  }

  /** Unlike a trim, this guarantees zeros. The server may free the space. */
  async clear(offset: number, length: number): Promise<void> {
    await this.#request(nbd.commands.writeZeroes, offset, length);
  }

  /** Frees the space of these bytes if the file system can. What they read as afterwards is not defined. */
  async trim(offset: number, length: number): Promise<void> {
    await this.#request(nbd.commands.trim, offset, length);
  }

  async flush(): Promise<void> {
    await this.#request(nbd.commands.flush, 0, 0);
  }

  /** The extents from `offset` on. They may cover less or more than `length` bytes. Needs a context. */
  async status(offset: number, length: number): Promise<Status[]> {
    if (!this.#hasContext) throw new Error('this export was opened without a metadata context');
    const { extents } = await this.#request(nbd.commands.blockStatus, offset, length);
    if (extents.length === 0) throw this.#errors.lost('it did not say which blocks it has');
    return extents;
  }

  /** `qemu:dirty-bitmap:…` sets bit 0 where something was written, `base:allocation` bit 1 where zeros are read. */
  async extents(offset: number, bytes: number, what: 'changes' | 'all'): Promise<Extent[]> {
    const all = await this.status(offset, bytes);
    return all.map(({ length, flags }) => ({
      length,
      wanted: what === 'changes' ? (flags & 1) !== 0 : (flags & 2) === 0,
    }));
  }

  async close(): Promise<void> {
    if (this.#closed !== undefined || this.#socket.destroyed) return;
    this.#closed = this.#errors.lost('this program closed the connection');
    this.#socket.end(
      nbd.encodeRequest({ command: nbd.commands.disconnect, cookie: 0, offset: 0, length: 0 }),
    );
    await once(this.#socket, 'close').catch(() => undefined);
  }

  /** Closes the connection without notifying the server. Pending requests reject. */
  destroy(error: Error): void {
    this.#incoming.fail(error);
    this.#socket.destroy();
  }

  #request(
    command: number,
    offset: number,
    length: number,
    { data, payload }: { data?: Buffer; payload?: Buffer } = {},
  ): Promise<Pending> {
    return new Promise((resolve, reject) => {
      if (this.#closed !== undefined) {
        reject(this.#closed);
        return;
      }
      const cookie = ++this.#cookie;
      const pending: Pending = {
        offset,
        received: 0,
        extents: [],
        resolve: () => resolve(pending),
        reject,
        data,
      };
      this.#pending.set(cookie, pending);
      this.#joinWrites();
      const flags = data === undefined ? 0 : this.#readFlags;
      this.#socket.write(nbd.encodeRequest({ command, flags, cookie, offset, length }));
      if (payload !== undefined) this.#socket.write(payload);
    });
  }

  /** Sends all requests of this turn of the event loop at once. */
  #joinWrites(): void {
    if (this.#socket.writableCorked > 0) return;
    this.#socket.cork();
    process.nextTick(() => this.#socket.uncork());
  }

  /** Waits for the next reply. */
  #receive(): void {
    const start = Buffer.allocUnsafe(16);
    this.#next(start, () => {
      const [magic, cookie] = [start.readUInt32BE(0), nbd.longAt(start, 8)];
      if (magic === nbd.magic.simpleReply) this.#receiveSimple(cookie, start.readUInt32BE(4));
      else if (magic === nbd.magic.structuredReply)
        this.#receiveChunk(cookie, { flags: start.readUInt16BE(4), type: start.readUInt16BE(6) });
      else throw this.#errors.lost('it does not speak the NBD protocol');
    });
  }

  #receiveSimple(cookie: number, code: number): void {
    const pending = this.#pendingOf(cookie);
    const data = code === 0 ? (pending.data ?? nothing) : nothing;
    if (code !== 0) pending.error = this.#errors.refused(code);
    pending.received = data.length;
    this.#next(data, () => this.#finish(cookie, pending));
  }

  #receiveChunk(cookie: number, { flags, type }: { flags: number; type: number }): void {
    const pending = this.#pendingOf(cookie);
    const after = (): void => {
      if ((flags & nbd.doneFlag) !== 0) this.#finish(cookie, pending);
      else this.#receive();
    };
    const head = Buffer.allocUnsafe(4);
    this.#next(head, () => {
      const length = head.readUInt32BE(0);
      if (type === nbd.chunks.offsetData) this.#receiveData(pending, length, after);
      else {
        const payload = Buffer.allocUnsafe(bounded(length, this.#errors));
        this.#next(payload, () => {
          apply(pending, type, payload, this.#errors);
          after();
        });
      }
    });
  }

  /** Puts disk data directly where it is wanted: most of what arrives is that. */
  #receiveData(pending: Pending, length: number, after: () => void): void {
    const place = Buffer.allocUnsafe(8);
    this.#next(place, () => {
      this.#next(nextPart(pending, place, length - place.length, this.#errors), after);
    });
  }

  #next(into: Buffer, then: () => void): void {
    const fail = (reason: unknown): void => {
      const error = reason instanceof Error ? reason : new Error(String(reason));
      this.#closed ??= error;
      this.#socket.destroy();
      for (const pending of this.#pending.values()) pending.reject(error);
      this.#pending.clear();
    };
    const onFull = (): void => {
      try {
        then();
      } catch (error) {
        fail(error);
      }
    };
    this.#incoming.expect(into, onFull, fail);
  }

  #pendingOf(cookie: number): Pending {
    const pending = this.#pending.get(cookie);
    if (pending === undefined) throw this.#errors.lost('it answers what nobody has asked');
    return pending;
  }

  #finish(cookie: number, pending: Pending): void {
    const { data, received, error } = pending;
    if (error === undefined && data !== undefined && received < data.length)
      throw this.#errors.lost('it sends less than it was asked for');
    this.#pending.delete(cookie);
    if (error === undefined) pending.resolve();
    else pending.reject(error);
    this.#receive();
  }
}

/** Applies one chunk of a reply to its request, unless it is data. */
function apply(pending: Pending, type: number, payload: Buffer, errors: Errors): void {
  if ((type & nbd.errorBit) !== 0) {
    if (payload.length < 4) throw errors.lost('it does not speak the NBD protocol');
    pending.error = errors.refused(payload.readUInt32BE(0));
  } else if (type === nbd.chunks.blockStatus) {
    for (let at = 4; at + 8 <= payload.length; at += 8)
      pending.extents.push({ length: payload.readUInt32BE(at), flags: payload.readUInt32BE(at + 4) });
  } else if (type === nbd.chunks.offsetHole) {
    if (payload.length < 12) throw errors.lost('it does not speak the NBD protocol');
    nextPart(pending, payload, payload.readUInt32BE(8), errors).fill(0);
  }
}

/** Where the next bytes of a read belong. `place` begins with their position in the disk, as the server states it. */
function nextPart(pending: Pending, place: Buffer, bytes: number, errors: Errors): Buffer {
  const { data = nothing, received, offset } = pending;
  const isNext = nbd.longAt(place, 0) === offset + received;
  if (!isNext || bytes < 0 || received + bytes > data.length)
    throw errors.lost('it sends other data than it was asked for');
  pending.received += bytes;
  return data.subarray(received, pending.received);
}
