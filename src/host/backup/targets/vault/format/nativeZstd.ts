import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readSync, writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import pLimit from 'p-limit';
import { MiB } from '../../../../../util/units.ts';
import { free } from '../../../images/deadBuffers.ts';
import { threadEnded } from '../../../images/jobs/workerThread.ts';

/** A slot has this room twice, for what is given and what is made. Packing may make data a little larger. */
const room = 1.125 * MiB;
const slots = 4;
export const mostNativeBytes = 1.0625 * MiB;

/**
 * Node.js has no zstd before 22.15, but QEMU needs the library, so hosts have it. Data goes through a file in memory: a pipe
 * would stall while our main thread is busy. Frames may be an intruder's, so it gives up root.
 */
const program = `
import ctypes as c, _thread, mmap, os, sys
z = c.CDLL('libzstd.so.1')
z.ZSTD_createCCtx.restype = z.ZSTD_createDCtx.restype = c.c_void_p
z.ZSTD_compressCCtx.restype = z.ZSTD_decompressDCtx.restype = c.c_ssize_t
file = os.memfd_create('zstd')
os.ftruncate(file, ${2 * room * slots})
memory = c.c_char.from_buffer(mmap.mmap(file, 0))
if os.getuid() == 0:
    os.setgroups([]); os.setgid(65534); os.setuid(65534)
reading = _thread.allocate_lock()
def work():
    try:
        packer, unpacker = c.c_void_p(z.ZSTD_createCCtx()), c.c_void_p(z.ZSTD_createDCtx())
        while True:
            with reading:
                at, length, level = map(int, sys.stdin.buffer.readline().split())
            both = c.byref(memory, at + ${room}), c.c_size_t(${room}), c.byref(memory, at), c.c_size_t(length)
            made = z.ZSTD_compressCCtx(packer, *both, level) if level else z.ZSTD_decompressDCtx(unpacker, *both)
            os.write(1, b'%d %d\\n' % (at, made))
    finally:
        os._exit(0)
_thread.start_new_thread(work, ())
os.write(1, b'%d' % file)
work()
`;

/**
 * The host's own zstd in a process, over twice as fast as WebAssembly. It keeps this one alive only while it
 * has requests.
 */
export class NativeZstd {
  hasEnded = false;
  readonly #requests: Socket;
  readonly #answers: Socket;
  readonly #file: number;
  readonly #inTurn = pLimit(slots);
  readonly #free = Array.from({ length: slots }, (_, slot) => 2 * room * slot);
  readonly #waiting = new Map<number, (length: number) => void>();

  private constructor(requests: Socket, answers: Socket, file: number) {
    this.#requests = requests.on('error', () => undefined).unref();
    this.#answers = answers.unref();
    this.#file = file;
    createInterface(answers)
      .on('error', () => undefined)
      .on('line', (line) => {
        const [at = -1, length = -1] = line.split(' ').map(Number);
        this.#waiting.get(at)?.(length);
      });
    answers.on('close', () => {
      this.hasEnded = true;
      closeSync(file);
      for (const answer of this.#waiting.values()) answer(-1);
    });
  }

  /** Undefined if this host lacks Python or the library, or forbids any of this. */
  static async start(python = '/usr/bin/python3'): Promise<NativeZstd | undefined> {
    const child = spawn(python, ['-IS', '-c', program], {
      stdio: ['pipe', 'pipe', 'ignore'],
      cwd: '/',
      env: {},
      detached: true,
    });
    try {
      const [file] = (await Promise.race([
        once(child.stdout, 'data'),
        once(child, 'close').then(() => []),
      ])) as unknown[];
      child.unref();
      return new NativeZstd(
        child.stdin as Socket,
        child.stdout as Socket,
        openSync(`/proc/${child.pid}/fd/${Number(file)}`, 'r+'),
      );
    } catch {
      child.stdin.destroy();
      return undefined;
    }
  }

  /** Without a level it unpacks. Frees `bytes`. Resolves with undefined if zstd refuses. */
  ask(bytes: Buffer, level = 0): Promise<Buffer | undefined> {
    return this.#inTurn(async () => {
      const at = this.#free.pop() ?? 0;
      try {
        writeSync(this.#openFile(), bytes, 0, bytes.length, at);
        this.#requests.write(`${at} ${bytes.length} ${level}\n`);
        free(bytes);
        this.#answers.ref();
        const length = await new Promise<number>((resolve) => this.#waiting.set(at, resolve));
        const file = this.#openFile();
        if (!(length >= 0 && length <= room)) return undefined;
        const made = Buffer.allocUnsafe(length);
        return made.subarray(0, readSync(file, made, 0, length, at + room));
      } finally {
        if (this.#free.push(at) === slots) this.#answers.unref();
      }
    });
  }

  #openFile(): number {
    if (this.hasEnded) throw threadEnded('The process for zstd is gone.');
    return this.#file;
  }
}
