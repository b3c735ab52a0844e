import type { ChildProcess } from 'node:child_process';
import { MinimeError } from '../../../../contract/errors.ts';
import { timeLimit } from '../../../../util/timeLimit.ts';
import { doesNotAnswer } from './deadDisk.ts';
import type { Answer, FileCalls, PlainError, Request } from './serveFiles.ts';

export interface DiskProcessOptions {
  /** Name of the disk in messages for admins. */
  name: string;
  /** Starts a process that runs `serveFiles`. */
  start: () => ChildProcess;
  /** Milliseconds. If a call takes longer, the disk counts as dead. */
  limitMs: number;
}

interface Waiting {
  resolve: (value: unknown) => void;
  reject: (error: Error) => void;
  limit: { cancel: () => void };
}

/**
 * An idle process costs memory, and starting one costs about 0.1 s of CPU time. Consoles ask for the state of
 * the quorum disks more often than this.
 */
const idleMs = 20_000;
/** On a busy host the process may take long to start, which says nothing about the disk. */
const startMs = 60_000;

/**
 * Accesses the files of one disk through a separate process. A call to dead storage never returns, and not
 * even SIGKILL ends the process that made it. This process must be able to exit and to release its locks, so
 * it makes no such calls. If the other process hangs, we leave it behind, and start no new one for that disk
 * until the kernel has ended it.
 */
export class DiskProcess {
  readonly #options: DiskProcessOptions;
  #child: ChildProcess | undefined;
  /** The process that hangs, if any. */
  #stuck: ChildProcess | undefined;
  readonly #waiting = new Map<number, Waiting>();
  #last = 0;
  #idle: NodeJS.Timeout | undefined;
  /** True once the process has sent its first message. */
  #isReady = false;

  constructor(options: DiskProcessOptions) {
    this.#options = options;
  }

  /** Changes when the process is restarted: files that were open before are then closed. */
  get generation(): ChildProcess | undefined {
    return this.#child;
  }

  /**
   * Rejects with the error of the file system, with `timeout` if the disk does not answer, or with `storage`
   * if its process has ended.
   */
  call<K extends keyof FileCalls>(
    call: K,
    ...given: Parameters<FileCalls[K]>
  ): Promise<Awaited<ReturnType<FileCalls[K]>>> {
    if (this.#stuck !== undefined) return Promise.reject(doesNotAnswer(this.#options.name));
    const child = this.#child ?? this.#begin();
    const id = ++this.#last;
    clearTimeout(this.#idle);
    return new Promise((resolve, reject) => {
      const limit = this.#limit(child);
      this.#waiting.set(id, { resolve: (value) => resolve(value as never), reject, limit });
      child.send({ id, call, given } satisfies Request, (error) => {
        if (error !== null) this.#ended(child);
      });
    });
  }

  stop(): void {
    clearTimeout(this.#idle);
    const child = this.#child;
    if (child === undefined) return;
    this.#ended(child);
    if (child.connected) child.disconnect();
  }

  #begin(): ChildProcess {
    const child = this.#options.start();
    this.#child = child;
    this.#isReady = false;
    child.once('message', () => {
      if (this.#child !== child) return;
      this.#isReady = true;
      for (const waiting of this.#waiting.values()) {
        waiting.limit.cancel();
        waiting.limit = this.#limit(child);
      }
    });
    child.on('message', (answer) => this.#answered(answer as Answer));
    child.on('exit', () => this.#ended(child));
    child.on('error', () => this.#ended(child));
    // The child must not keep this process alive. A pending call does, through its timer.
    child.unref();
    child.channel?.unref();
    return child;
  }

  #limit(child: ChildProcess): Waiting['limit'] {
    return timeLimit(this.#isReady ? this.#options.limitMs : startMs, () => this.#leave(child));
  }

  #answered(answer: Answer): void {
    const waiting = this.#waiting.get(answer.id);
    if (waiting === undefined) return;
    this.#waiting.delete(answer.id);
    waiting.limit.cancel();
    if (this.#waiting.size === 0) this.#idle = setTimeout(() => this.stop(), idleMs).unref();
    if ('error' in answer) waiting.reject(asThrown(answer.error));
    else waiting.resolve(answer.value);
  }

  #leave(child: ChildProcess): void {
    if (this.#child !== child) return;
    this.#child = undefined;
    this.#stuck = child;
    child.kill('SIGKILL');
    this.#rejectAll(doesNotAnswer(this.#options.name));
  }

  #ended(child: ChildProcess): void {
    if (this.#stuck === child) this.#stuck = undefined;
    if (this.#child !== child) return;
    this.#child = undefined;
    this.#rejectAll(
      new MinimeError({
        kind: 'storage',
        message: `The process that reaches the files of ${this.#options.name} has ended.`,
        remedy: 'It is started again with the next try.',
      }),
    );
  }

  #rejectAll(error: Error): void {
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { reject, limit } of waiting) {
      limit.cancel();
      reject(error);
    }
  }
}

function asThrown({ message, code }: PlainError): Error {
  return Object.assign(new Error(message), code === undefined ? {} : { code });
}
