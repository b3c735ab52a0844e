import type { ChildProcessByStdio } from 'node:child_process';
import { statSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';

export type Child = ChildProcessByStdio<Writable, Readable, null>;

/** After a longer backup, the time to start does not matter. And what a process has read at its start stays recent. */
const keptMs = 10_000;

/** A process that loads its program before it is needed. It must do nothing until it gets input, and exit if that closes. */
export class SpareProcess {
  readonly #command: readonly string[];
  readonly #start: () => Child;
  #ready: { child: Child; program: string; timer: NodeJS.Timeout } | undefined;

  /** `command`: begins with Node and the program. */
  constructor(command: readonly string[], start: () => Child) {
    this.#command = command;
    this.#start = start;
  }

  /** Never throws: `take` tries again, and its caller reports why no process starts. */
  prepare(): void {
    if (this.#ready !== undefined) return;
    try {
      const program = this.#program();
      const child = this.#start().on('error', () => undefined);
      if (child.pid === undefined) return;
      this.#ready = { child, program, timer: setTimeout(() => this.dismiss(), keptMs) };
    } catch {
      // The host is short of memory or processes.
    }
  }

  /** The spare process, or a new one if there is none that runs the present program. */
  take(): Child {
    const { child, program } = this.#ready ?? {};
    const isAlive = child?.exitCode === null && child.signalCode === null;
    if (!isAlive || program !== this.#program()) this.dismiss();
    return this.#release() ?? this.#start();
  }

  dismiss(): void {
    const child = this.#release();
    child?.stdin.destroy();
    child?.stdout.resume();
  }

  #release(): Child | undefined {
    const { child, timer } = this.#ready ?? {};
    clearTimeout(timer);
    this.#ready = undefined;
    return child;
  }

  /** Changes with each update. */
  #program(): string {
    const files = this.#command.slice(0, 2).map((path) => statSync(path, { throwIfNoEntry: false }));
    return files.map((file) => `${file?.ino} ${file?.ctimeMs}`).join();
  }
}
