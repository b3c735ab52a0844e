import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import {
  type StartedTool,
  type StartTool,
  startAsChild,
  type ToolListener,
  type ToolStart,
  toolEnvironment,
} from './startTool.ts';

/**
 * The launcher writes the whole input before the tool reads it, so it must fit into a pipe: 64 KiB on Linux.
 */
const longestInput = 32 * 1024;
/** Number of the tool, kind of frame and length of its data, see `resources/host/bin/launcher`. */
const headerLength = 9;

const signalNames = new Map(Object.entries(constants.signals).map(([name, number]) => [number, name]));

function frame(number: number, kind: 's' | 't' | 'i' | 'k', data: Buffer): Buffer {
  const header = Buffer.alloc(headerLength);
  header.writeUInt32BE(number, 0);
  header.write(kind, 4, 'latin1');
  header.writeUInt32BE(data.length, 5);
  return Buffer.concat([header, data]);
}

const length = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
};

function described({ argv, input, descriptor = 0 }: ToolStart): Buffer {
  const words = argv.flatMap((word) => {
    const bytes = Buffer.from(word);
    return [length(bytes.length), bytes];
  });
  return Buffer.concat([length(argv.length), ...words, length(descriptor), Buffer.from(input)]);
}

class Launcher {
  /** False once the launcher has died. */
  runs = true;
  /** True once the launcher has reported that it can pass our file descriptors to tools. */
  passesDescriptors = false;
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #tools = new Map<number, ToolListener>();
  /** Tools that were given up and have not ended. */
  readonly #left = new Map<number, ToolListener>();
  #lastNumber = 0;
  #received = Buffer.alloc(0);

  constructor(path: string) {
    this.#child = spawn(path, [], { env: toolEnvironment(), cwd: '/', stdio: ['pipe', 'pipe', 'inherit'] });
    this.#child.stdin.on('error', () => undefined);
    this.#child.stdout.on('data', (chunk: Buffer) => this.#read(chunk));
    this.#child.once('error', (error) => this.#end((tool) => tool.cannotStart(error)));
    this.#child.once('close', () => this.#end((tool) => tool.ended(null, null)));
    this.#keepWaiting(false);
  }

  start(start: ToolStart, listener: ToolListener): StartedTool {
    this.#lastNumber = (this.#lastNumber + 1) % 2 ** 32;
    const number = this.#lastNumber;
    if (this.#tools.size === 0) this.#keepWaiting(true);
    this.#tools.set(number, listener);
    const send = (kind: Parameters<typeof frame>[1], data: Buffer = Buffer.alloc(0)): void =>
      void this.#child.stdin.write(frame(number, kind, data));
    send(start.keepsInput === true ? 't' : 's', described(start));
    const kill = (): void => send('k');
    return {
      write: (text) => send('i', Buffer.from(text)),
      endInput: () => send('i'),
      kill,
      giveUp: () => {
        kill();
        this.#forget(number);
        this.#left.set(number, listener);
      },
    };
  }

  #read(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk]);
    while (this.#received.length >= headerLength) {
      const end = headerLength + this.#received.readUInt32BE(5);
      if (this.#received.length < end) return;
      const number = this.#received.readUInt32BE(0);
      const kind = this.#received.toString('latin1', 4, 5);
      const data = this.#received.subarray(headerLength, end);
      this.#received = this.#received.subarray(end);
      this.#pass(number, kind, data);
    }
  }

  #pass(number: number, kind: string, data: Buffer): void {
    if (kind === 'o' || kind === 'e') {
      this.#tools.get(number)?.output(kind === 'o' ? 'stdout' : 'stderr', data);
      return;
    }
    if (kind === 'd') this.passesDescriptors = true;
    const tool = this.#tools.get(number) ?? this.#left.get(number);
    if (tool === undefined) return;
    this.#left.delete(number);
    this.#forget(number);
    if (kind === 'm') {
      tool.cannotStart(Object.assign(new Error('no such program'), { code: 'ENOENT' }));
      return;
    }
    const signal = data.readUInt32BE(4);
    if (signal === 0) tool.ended(data.readUInt32BE(0), null);
    else tool.ended(null, signalNames.get(signal) ?? `signal ${signal}`);
  }

  #forget(number: number): void {
    this.#tools.delete(number);
    if (this.#tools.size === 0) this.#keepWaiting(false);
  }

  #end(tell: (tool: ToolListener) => void): void {
    this.runs = false;
    const tools = [...this.#tools.values(), ...this.#left.values()];
    this.#tools.clear();
    this.#left.clear();
    for (const tool of tools) tell(tool);
  }

  /** Sets whether open tools of the launcher keep this process alive. */
  #keepWaiting(wait: boolean): void {
    for (const each of [this.#child, this.#child.stdin as Socket, this.#child.stdout as Socket]) {
      if (wait) each.ref();
      else each.unref();
    }
  }
}

/**
 * Starts tools through the program at `path`: a process as large as the agent takes 10 to 20 ms to start one
 * itself, and is blocked meanwhile. If that program dies, its running tools count as ended, and we start a
 * new one for the next tool.
 */
export function startThroughLauncher(path: string): StartTool {
  let launcher: Launcher | undefined;
  return (start, listener) => {
    if (launcher?.runs !== true) launcher = new Launcher(path);
    const isFit =
      (start.descriptor === undefined || launcher.passesDescriptors) &&
      Buffer.byteLength(start.input) <= longestInput;
    return isFit ? launcher.start(start, listener) : startAsChild(start, listener);
  };
}
