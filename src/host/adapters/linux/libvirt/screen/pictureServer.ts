import type { Readable } from 'node:stream';
import { oneAtATime } from '../../../../../util/queue.ts';
import type { Clock } from '../../../../ports/clock.ts';
import { Keys, type Pointer, pointerEvents } from './input.ts';
import { type Picture, readPicture } from './picture.ts';
import { readExactly } from './readExactly.ts';

/** A VM that is shown through screenshots. */
export interface PicturedVm {
  name: string;
  /** In the format of `virsh screenshot`. */
  screenshot(): Promise<Buffer>;
  /** Presses keys together and releases them. */
  press(keys: readonly number[]): Promise<void>;
  /** Takes events for QEMU's `input-send-event`. */
  point(events: readonly object[]): Promise<void>;
}

const encodings = { tightPng: -260, desktopSize: -223, keyNumbers: -258 } as const;
/** Between two screenshots if the screen does not change. Shorter after user input. */
const pauseMs = { still: 500, active: 100 };

/**
 * Client messages by their first byte: how many bytes follow, and how many more these announce (RFC 6143,
 * 7.5).
 */
const messages: Readonly<Record<number, { length: number; more?: (head: Buffer) => number }>> = {
  0: { length: 19 },
  2: { length: 3, more: (head) => 4 * head.readUInt16BE(1) },
  3: { length: 9 },
  4: { length: 7 },
  5: { length: 5 },
  6: { length: 7, more: (head) => Math.abs(head.readInt32BE(3)) },
  255: { length: 11 },
};
const longestMessage = 1024 * 1024;

/**
 * Acts as a VNC server for a VM that has none: takes screenshots repeatedly, and sends each one that differs
 * from the last. The client must support PNG, as the console's does. Resolves when the client disconnects.
 * Rejects when screenshots fail.
 */
export async function servePictures(
  vm: PicturedVm,
  clock: Clock,
  { input, output }: { input: Readable; output: NodeJS.WritableStream },
): Promise<void> {
  const first = await vm.screenshot();
  if ((await readExactly(input, 1)) === null) return;
  output.write(serverInit(readPicture(first), vm.name));
  const end = new AbortController();
  const viewer = new Viewer(vm);
  await Promise.race([
    listen(input, viewer).finally(() => end.abort()),
    show({ vm, clock, output, viewer, signal: end.signal }),
  ]);
}

/** Requests and input of the client. */
class Viewer {
  readonly #vm: PicturedVm;
  readonly #keys = new Keys();
  #pointer: Pointer = { x: 0, y: 0, buttons: 0 };
  readonly #wanted: Pointer[] = [];
  /** Input is sent in order, so that letters are not swapped. */
  readonly #queue = oneAtATime();
  #ask: () => void = () => undefined;
  /** Resolves when the client requests the next picture. */
  asked = this.#nextAsking();
  wantsAll = true;
  size = { width: 1, height: 1 };
  #isActive = false;

  constructor(vm: PicturedVm) {
    this.#vm = vm;
  }

  #nextAsking(): Promise<void> {
    return new Promise((resolve) => {
      this.#ask = resolve;
    });
  }

  taken(): void {
    this.asked = this.#nextAsking();
    this.wantsAll = false;
  }

  /** True if there was any input since the last call. */
  wasActive(): boolean {
    const was = this.#isActive;
    this.#isActive = false;
    return was;
  }

  hear(type: number, head: Buffer): void {
    if (type === 3) {
      if (head.readUInt8(0) === 0) this.wantsAll = true;
      this.#ask();
    } else if (type === 5) {
      const [x, y] = [head.readUInt16BE(1) / this.size.width, head.readUInt16BE(3) / this.size.height];
      this.#pointTo({ x, y, buttons: head.readUInt8(0) });
    } else if (type === 255 && head.readUInt8(0) === 0) {
      const keys = this.#keys.change(head.readUInt32BE(7), head.readUInt16BE(1) !== 0);
      if (keys.length > 0) this.#inTurn(() => this.#vm.press(keys));
    }
  }

  /** While earlier events are being sent, we keep only the last position, but every click. */
  #pointTo(pointer: Pointer): void {
    if (this.#wanted.at(-1)?.buttons === pointer.buttons) {
      this.#wanted.splice(-1, 1, pointer);
      return;
    }
    this.#wanted.push(pointer);
    this.#inTurn(async () => {
      const next = this.#wanted.shift() ?? pointer;
      const events = pointerEvents(this.#pointer, next);
      this.#pointer = next;
      await this.#vm.point(events);
    });
  }

  /**
   * Errors are ignored: the user sees on the screen that a key did not arrive, and the VM may just have
   * stopped.
   */
  #inTurn(work: () => Promise<void>): void {
    this.#isActive = true;
    this.#queue(work).catch(() => undefined);
  }
}

async function listen(input: Readable, viewer: Viewer): Promise<void> {
  for (;;) {
    const type = (await readExactly(input, 1))?.readUInt8(0);
    const message = type === undefined ? undefined : messages[type];
    if (type === undefined || message === undefined) return;
    const head = await readExactly(input, message.length);
    if (head === null) return;
    const more = message.more?.(head) ?? 0;
    if (more > longestMessage || (more > 0 && (await readExactly(input, more)) === null)) return;
    viewer.hear(type, head);
  }
}

interface Show {
  vm: PicturedVm;
  clock: Clock;
  output: NodeJS.WritableStream;
  viewer: Viewer;
  signal: AbortSignal;
}

async function show({ vm, clock, output, viewer, signal }: Show): Promise<void> {
  let shown: Buffer | undefined;
  while (!signal.aborted) {
    await viewer.asked;
    const file = await vm.screenshot();
    if (!viewer.wantsAll && shown?.equals(file) === true) {
      const pause = viewer.wasActive() ? pauseMs.active : pauseMs.still;
      await clock.sleep(pause, signal).catch(() => undefined);
      continue;
    }
    const isFirst = shown === undefined;
    const picture = readPicture(file);
    const { width, height } = viewer.size;
    const hasNewSize = !isFirst && (width !== picture.width || height !== picture.height);
    viewer.size = { width: picture.width, height: picture.height };
    shown = file;
    viewer.taken();
    const isFree = output.write(update(picture, { isFirst, hasNewSize }));
    if (!isFree) await new Promise((resolve) => output.once('drain', resolve));
  }
}

function serverInit({ width, height }: Picture, name: string): Buffer {
  const text = Buffer.from(name);
  const head = Buffer.alloc(24);
  head.writeUInt16BE(width, 0);
  head.writeUInt16BE(height, 2);
  // 32 bits per pixel, 24 of them used, 8 per colour. The client then chooses the same.
  head.set([32, 24, 0, 1, 0, 255, 0, 255, 0, 255, 0, 8, 16], 4);
  head.writeUInt32BE(text.length, 20);
  return Buffer.concat([head, text]);
}

function update(
  { width, height, stripes }: Picture,
  { isFirst, hasNewSize }: { isFirst: boolean; hasNewSize: boolean },
): Buffer {
  const rectangles = [
    // From now on the client sends key numbers, which do not depend on its keyboard layout.
    ...(isFirst ? [rectangle(0, 0, 0, encodings.keyNumbers)] : []),
    ...(hasNewSize ? [rectangle(0, width, height, encodings.desktopSize)] : []),
    ...stripes.map((stripe) =>
      Buffer.concat([
        rectangle(stripe.top, width, stripe.height, encodings.tightPng),
        pngHead(stripe.png.length),
        stripe.png,
      ]),
    ),
  ];
  const head = Buffer.alloc(4);
  head.writeUInt16BE(rectangles.length, 2);
  return Buffer.concat([head, ...rectangles]);
}

function rectangle(top: number, width: number, height: number, encoding: number): Buffer {
  const head = Buffer.alloc(12);
  head.writeUInt16BE(top, 2);
  head.writeUInt16BE(width, 4);
  head.writeUInt16BE(height, 6);
  head.writeInt32BE(encoding, 8);
  return head;
}

/**
 * Header of a PNG rectangle with its length: seven bits in each of the first two bytes, eight in the third.
 */
const pngHead = (length: number): Buffer =>
  Buffer.of(0xa0, (length & 0x7f) | 0x80, ((length >> 7) & 0x7f) | 0x80, length >> 14);
