import type { ChildProcessByStdio } from 'node:child_process';
import { statSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';

export type Child = ChildProcessByStdio<Writable, Readable, null>;

/** `startedAt`: by `performance.now`. */
export interface Started {
  child: Child;
  program: string;
  startedAt: number;
}

/** After a longer backup, the time to start does not matter. And what a process has read at its start stays recent. */
const keptMs = 10_000;

/** Processes that have loaded their program. They must do nothing until they get input, and exit if that closes. */
export class SpareProcesses {
  readonly #command: readonly string[];
  readonly #spawn: () => Child;
  readonly #ready = new Map<Started, NodeJS.Timeout>();

  /** `command`: begins with Node and the program. */
  constructor(command: readonly string[], spawn: () => Child) {
    this.#command = command;
    this.#spawn = spawn;
  }

  /** Never throws: `take` tries again, and its caller reports why no process starts. */
  prepare(): void {
    try {
      const started = this.#start();
      if (started.child.pid !== undefined) this.keep(started);
    } catch {
      // The host is short of memory or processes.
    }
  }

  keep(started: Started): void {
    this.#ready.set(
      started,
      setTimeout(() => this.#dismiss(started), keptMs),
    );
  }

  /** A spare process, or a new one if there is none that runs the present program. */
  take(): Started {
    for (const started of this.#ready.keys()) {
      const { child, program } = started;
      if (child.exitCode === null && child.signalCode === null && program === this.#program())
        return this.#release(started);
      this.#dismiss(started);
    }
    return this.#start();
  }

  dismissAll(): void {
    for (const started of this.#ready.keys()) this.#dismiss(started);
  }

  #start(): Started {
    return { program: this.#program(), startedAt: performance.now(), child: this.#spawn() };
  }

  #dismiss(started: Started): void {
    letGo(this.#release(started).child);
  }

  #release(started: Started): Started {
    clearTimeout(this.#ready.get(started));
    this.#ready.delete(started);
    return started;
  }

  /** Changes with each update. */
  #program(): string {
    const files = this.#command.slice(0, 2).map((path) => statSync(path, { throwIfNoEntry: false }));
    return files.map((file) => `${file?.ino} ${file?.ctimeMs}`).join();
  }
}

/** A process stuck on dead storage cannot even be killed, so we do not wait for its exit. */
export function letGo(child: Child): void {
  // A process that could not be started may have no pipes.
  child.stdin?.destroy();
  child.stdout?.destroy();
  child.unref();
}
