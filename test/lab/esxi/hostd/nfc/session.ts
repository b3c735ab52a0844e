import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { counts, product, record, switches, until } from '../host.ts';
import { bracketed, datastoreOf, isAccessible } from '../storage/datastores.ts';
import { type Disk, openForReading } from '../storage/disk.ts';
import { Fault } from '../values.ts';
import type { Vm } from '../vms/vm.ts';
import { HangUp, Records, violation } from './records.ts';

const magic = 0xa100da7a;
const MiB = 2 ** 20;
const types = {
  error: 1,
  begin: 2,
  end: 3,
  open: 4,
  close: 5,
  read: 7,
  options: 9,
  allocation: 13,
  pool: 22,
};
const payloadSizes: Record<number, number> = { 2: 16, 3: 4, 4: 60, 5: 8, 7: 44, 9: 12, 13: 48, 22: 4 };

/** What all connections of the host share. */
const inUse = { reads: 0, memory: 0 };

/** Answered with a message of type 1. */
class Refusal extends Error {}

const u64 = (bytes: Buffer, offset: number): number => Number(bytes.readBigUInt64LE(offset));

function framed(type: number, number: number, payload: Buffer): Buffer {
  const head = Buffer.from(Uint32Array.of(magic, type, payload.length, number).buffer);
  return Buffer.concat([switches.garbage === 'nfc' ? randomBytes(16) : head, payload]);
}

interface Read {
  number: number;
  payload: Buffer;
  disk: Disk;
}

async function shakeHands(tls: TLSSocket, records: Records): Promise<void> {
  const hear = async (type: number): Promise<Buffer> => {
    const message = await records.take(264);
    if (message.readUInt32LE() !== type)
      throw violation(`expected message ${type}, got ${message.readUInt32LE()}`);
    return message;
  };
  const say = (type: number, value = 0): void => {
    const message = Buffer.alloc(264);
    message.writeUInt32LE(type);
    message.writeUInt32LE(value, 4);
    tls.write(message);
  };
  const { nfc } = product();
  if ((await hear(43)).toString('latin1', 4, 14) !== 'PlainText\0')
    throw violation('message 43 lacks PlainText');
  await hear(33);
  say(36);
  await hear(51);
  say(51, nfc);
  if (nfc >= 3) {
    const lengths = await hear(54);
    for (const offset of [4, 8]) await records.take(lengths.readUInt32LE(offset));
  }
  if (nfc >= 9) await hear(55);
  await hear(52);
  say(52);
}

class Session {
  readonly #tls: TLSSocket;
  readonly #records: Records;
  readonly #vm: Vm;
  readonly #open = new Map<number, ReturnType<typeof openForReading>>();
  /** Reads that are not answered yet. */
  readonly #reads: Read[] = [];
  readonly #spare: Buffer[] = [];
  #answering: Promise<void> | undefined;
  #bufferSize = 0;
  #memory = 0;
  #nextHandle = 0x1_0000_0001;

  constructor(tls: TLSSocket, records: Records, vm: Vm) {
    this.#tls = tls;
    this.#records = records;
    this.#vm = vm;
  }

  async run(): Promise<void> {
    for (let number = 0; ; number++) {
      const head = await this.#records.take(16, true);
      const type = head.readUInt32LE(4);
      const size = head.readUInt32LE(8);
      const isKnown = payloadSizes[type] === size && (type !== types.pool || product().nfc >= 9);
      if (head.readUInt32LE() !== magic || !isKnown || head.readUInt32LE(12) !== number) {
        throw violation(`unexpected header ${head.toString('hex')}`);
      }
      if ((this.#bufferSize === 0) !== (type === types.begin))
        throw violation('"begin" must come first, and once');
      const payload = Buffer.from(
        await this.#records.take(size, type === types.open && !switches.nfcWantsPathApart),
      );
      try {
        if (type === types.read) this.#queueRead(number, payload);
        else {
          await this.#answering;
          this.#send(type, number, payload, await this.#obey(type, payload));
        }
      } catch (error) {
        if (!(error instanceof Refusal || error instanceof Fault)) throw error;
        this.#send(types.error, number, Buffer.from(Uint32Array.of(1, 0, 0, 0).buffer));
        throw new HangUp();
      }
      if (type === types.end) break;
    }
    if ((await this.#records.take(264)).readUInt32LE() !== 4) throw violation('expected message 4');
  }

  close(): void {
    inUse.reads -= this.#reads.splice(0).length;
    inUse.memory -= this.#memory;
    for (const file of this.#open.values()) file.close();
  }

  #send(type: number, number: number, payload: Buffer, extra?: Buffer): void {
    this.#tls.write(framed(type, number, payload));
    if (extra !== undefined) this.#tls.write(extra);
  }

  /** Turns the payload into that of the answer, and returns what follows it. */
  async #obey(type: number, payload: Buffer): Promise<Buffer | undefined> {
    if (type === types.allocation) return this.#allocation(payload);
    if (type === types.begin) {
      this.#bufferSize = payload.readUInt32LE(4) || 65_536;
      const memory = this.#bufferSize * (payload.readUInt32LE(8) || 4);
      if (
        this.#bufferSize % 512 !== 0 ||
        this.#bufferSize > 2 * MiB ||
        memory >= 32 * MiB ||
        inUse.memory + memory > 48 * MiB
      )
        throw new Refusal();
      this.#memory = memory;
      inUse.memory += memory;
    } else if (type === types.open) {
      const name = (await this.#records.take(payload.readUInt32LE())).toString();
      if (payload.readUInt32LE(16) !== 2 || ![0x800e, 0x1e].includes(payload.readUInt32LE(20))) {
        throw violation('only disks can be opened, and only for reading');
      }
      const file = openForReading(this.#pathOf(name));
      this.#open.set(++this.#nextHandle, file);
      payload.writeBigUInt64LE(BigInt(this.#nextHandle), 8);
      payload.writeBigUInt64LE(BigInt(file.disk.size), 28);
      payload.writeUInt32LE(512, 36);
    } else if (type === types.close) {
      this.#disk(payload);
      this.#open.get(u64(payload, 0))?.close();
      this.#open.delete(u64(payload, 0));
    }
    return undefined;
  }

  #pathOf(name: string): string {
    const { config } = this.#vm;
    const path = config?.disks
      .flatMap(({ chain }) => chain)
      .find((link) => bracketed(link.path) === name)?.path;
    if (path === undefined || config?.vmx.get('encryption.keySafe') !== undefined) throw new Refusal();
    if (datastoreOf(path).type === 'nfs41' && !switches.nfcOnNfs41) throw new Refusal();
    return path;
  }

  #disk(payload: Buffer): Disk {
    const disk = this.#open.get(u64(payload, 0))?.disk;
    if (disk === undefined || !isAccessible(datastoreOf(disk.chain[0].path))) throw new Refusal();
    return disk;
  }

  #allocation(payload: Buffer): Buffer {
    const disk = this.#disk(payload);
    const chunk = u64(payload, 16);
    const from = u64(payload, 24);
    const chunks = u64(payload, 32);
    const fits = chunks > 0 && chunks <= 524_288 && from + (chunks - 1) * chunk < disk.size;
    if (chunk === 0 || chunk % 512 !== 0 || from % chunk !== 0 || !fits) throw new Refusal();
    const bitmap = Buffer.alloc(4 * Math.ceil(chunks / 32));
    for (const { start, length } of disk.allocated()) {
      const end = Math.min(chunks, Math.ceil((start + length - from) / chunk));
      for (let bit = Math.max(0, Math.floor((start - from) / chunk)); bit < end; bit++) {
        bitmap[bit >> 3] = (bitmap[bit >> 3] ?? 0) | (1 << (bit & 7));
      }
    }
    payload.writeUInt32LE(bitmap.length / 4, 44);
    return bitmap;
  }

  #queueRead(number: number, payload: Buffer): void {
    const disk = this.#disk(payload);
    const offset = u64(payload, 16);
    const length = payload.readUInt32LE(24);
    const expected = [
      [8, 1],
      [12, 0],
      [28, 0],
      [32, length],
      [36, length],
    ] as const;
    if (expected.some(([place, value]) => payload.readUInt32LE(place) !== value))
      throw violation('not a plain read');
    const isWhole = offset % 512 === 0 && length % 512 === 0 && length > 0;
    if (!isWhole || length > MiB || offset + length > disk.size || inUse.reads >= 32) throw new Refusal();
    inUse.reads++;
    this.#reads.push({ number, payload, disk });
    this.#answering ??= this.#answerReads();
  }

  /** Of the reads that wait the last comes first, and so does the last piece of each. */
  async #answerReads(): Promise<void> {
    for (let batch = 0; ; batch--) {
      if (batch === 0) {
        await (switches.answerMs > 0 ? sleep(switches.answerMs) : nextTurn());
        batch = this.#reads.length;
      }
      if (record.isolated) await until(() => !record.isolated);
      const [read] = this.#reads.splice(batch - 1, 1);
      if (read === undefined) break;
      inUse.reads--;
      this.#answerRead(read);
      if (this.#tls.writableLength > 2 * MiB) await new Promise((resolve) => this.#tls.write('', resolve));
    }
    this.#answering = undefined;
  }

  /** In one write, from a buffer that is used again: benchmarks are to measure the client. */
  #answerRead({ number, payload, disk }: Read): void {
    const offset = u64(payload, 16);
    const length = payload.readUInt32LE(24);
    const size = this.#bufferSize;
    const frames =
      this.#spare.pop() ?? Buffer.allocUnsafe(MiB + Math.ceil(MiB / size) * (16 + payload.length));
    let end = 0;
    for (let place = Math.floor((length - 1) / size) * size; place >= 0; place -= size) {
      const piece = Math.min(size, length - place);
      payload.writeUInt32LE(place, 28);
      for (const field of [32, 36]) payload.writeUInt32LE(piece, field);
      end += framed(types.read, number, payload).copy(frames, end);
      disk.top.read(frames.subarray(end, end + piece), offset + place);
      end += piece;
    }
    counts.nfcBytes += length;
    this.#tls.write(frames.subarray(0, end), () => this.#spare.push(frames));
  }
}

export async function serveDisks(tls: TLSSocket, vm: Vm): Promise<void> {
  const records = new Records(tls);
  await shakeHands(tls, records);
  const session = new Session(tls, records, vm);
  await session.run().finally(() => session.close());
}
