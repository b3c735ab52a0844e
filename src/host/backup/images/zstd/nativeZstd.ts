import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readSync, writevSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import pLimit from 'p-limit';
import { MiB } from '../../../../util/units.ts';
import { threadEnded } from '../jobs/workerThread.ts';

/** A slot has this room twice, for what is given and what is made. Packing may make data a little larger. */
const room = 1.125 * MiB;
const slots = 4;
export const mostNativeBytes = 1.0625 * MiB;

/**
 * Node.js has no zstd before 22.15, but QEMU needs the library, so hosts have it. Data goes through a file in memory: a pipe
 * would stall while our main thread is busy. Frames may be an intruder's, so it gives up root. It does that only
 * once we have opened the file: afterwards that would need CAP_SYS_PTRACE, which SELinux denies to the server
 * of restore points.
 */
const program = `
import ctypes as c, _thread, mmap, os, sys
z = c.CDLL('libzstd.so.1')
z.ZSTD_createCCtx.restype = z.ZSTD_createDCtx.restype = c.c_void_p
z.ZSTD_compressCCtx.restype = z.ZSTD_decompressDCtx.restype = c.c_ssize_t
file = os.memfd_create('zstd')
os.ftruncate(file, ${2 * room * slots})
memory = c.c_char.from_buffer(mmap.mmap(file, 0))
os.write(1, b'%d' % file)
sys.stdin.buffer.readline()
if os.getuid() == 0:
    os.setgroups([]); os.setgid(65534); os.setuid(65534)
reading = _thread.allocate_lock()
def work():
    try:
        packer, unpacker = c.c_void_p(z.ZSTD_createCCtx()), c.c_void_p(z.ZSTD_createDCtx())
        while True:
            with reading:
                slot, level, *lengths = map(int, sys.stdin.buffer.readline().split())
            at, to, answer = slot, slot + ${room}, b'%d' % slot
            for length in lengths:
                both = c.byref(memory, to), c.c_size_t(slot + ${2 * room} - to), c.byref(memory, at), c.c_size_t(length)
                made = z.ZSTD_compressCCtx(packer, *both, level) if level else z.ZSTD_decompressDCtx(unpacker, *both)
                at, to, answer = at + length, to + max(made, 0), answer + b' %d' % made
            os.write(1, answer + b'\\n')
    finally:
        os._exit(0)
_thread.start_new_thread(work, ())
os.write(1, b'ready')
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
  readonly #waiting = new Map<number, (lengths: number[]) => void>();

  private constructor(requests: Socket, answers: Socket, file: number) {
    this.#requests = requests.unref();
    this.#answers = answers.unref();
    this.#file = file;
    createInterface(answers)
      .on('error', () => undefined)
      .on('line', (line) => {
        const [at = -1, ...lengths] = line.split(' ').map(Number);
        this.#waiting.get(at)?.(lengths);
      });
    answers.on('close', () => {
      this.hasEnded = true;
      closeSync(file);
      for (const answer of this.#waiting.values()) answer([]);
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
    // A process that has ended is noticed by its missing answer.
    child.stdin.on('error', () => undefined);
    const ended = once(child, 'close').then(() => {
      throw new Error('The process for zstd has ended.');
    });
    const nextAnswer = (): Promise<unknown[]> => Promise.race([once(child.stdout, 'data'), ended]);
    let file: number | undefined;
    try {
      const [descriptor] = await nextAnswer();
      file = openSync(`/proc/${child.pid}/fd/${Number(descriptor)}`, 'r+');
      child.stdin.write('\n');
      await nextAnswer();
      child.unref();
      return new NativeZstd(child.stdin as Socket, child.stdout as Socket, file);
    } catch {
      if (file !== undefined) closeSync(file);
      child.stdin.destroy();
      return undefined;
    }
  }

  /**
   * Packs each part into a frame, or unpacks each frame if there is no level. Together they have at most
   * `mostNativeBytes`, given and made. The result for a part is undefined if zstd refuses it.
   */
  ask(parts: readonly Buffer[], level = 0): Promise<(Buffer | undefined)[]> {
    return this.#inTurn(async () => {
      const at = this.#free.pop() ?? 0;
      try {
        writevSync(this.#openFile(), [...parts], at);
        this.#requests.write(`${at} ${level} ${parts.map(({ length }) => length).join(' ')}\n`);
        this.#answers.ref();
        const lengths = await new Promise<number[]>((resolve) => this.#waiting.set(at, resolve));
        const file = this.#openFile();
        let [start, end] = [0, 0];
        const total = lengths.reduce((sum, length) => sum + (length > 0 ? length : 0), 0);
        const made = Buffer.allocUnsafe(Math.min(total, room));
        readSync(file, made, 0, made.length, at + room);
        return parts.map((_, index) => {
          const length = lengths[index] ?? -1;
          if (!(length >= 0 && end + length <= made.length)) return undefined;
          [start, end] = [end, end + length];
          return made.subarray(start, end);
        });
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
