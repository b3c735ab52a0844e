import { Worker } from 'node:worker_threads';
import { MinimeError } from '../../../../contract/errors.ts';

/** A worker thread that answers requests in turn. It keeps the process alive only while it has any. */
export class Thread<ThreadRequest, Answer extends { error?: { message: string } }> {
  isReady = false;
  readonly waiting: { resolve: (answer: Answer) => void; reject: (error: Error) => void }[] = [];
  readonly #worker: Worker;

  constructor(code: string, onEnd: () => void) {
    // Its output is kept from ours, which may be a protocol.
    this.#worker = new Worker(code, {
      eval: true,
      stdout: true,
      resourceLimits: { maxYoungGenerationSizeMb: 4 },
    });
    let cause: string | undefined;
    this.#worker.on('online', () => {
      this.isReady = true;
    });
    this.#worker.on('message', (answer: Answer) => {
      const asker = this.waiting.shift();
      if (this.waiting.length === 0) this.#worker.unref();
      if (answer.error === undefined) asker?.resolve(answer);
      else asker?.reject(Object.assign(new Error(answer.error.message), answer.error));
    });
    this.#worker.on('error', (error) => {
      cause = String(error);
    });
    this.#worker.on('exit', () => {
      onEnd();
      for (const { reject } of this.waiting.splice(0)) reject(threadEnded(cause));
    });
    this.#worker.unref();
  }

  ask(request: ThreadRequest, given: ArrayBuffer[] = []): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.#worker.postMessage(request, given);
      this.#worker.ref();
      this.waiting.push({ resolve, reject });
    });
  }
}

export const threadEnded = (cause: string | undefined): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: 'A thread that copies the data of disks has ended unexpectedly.',
    cause,
    remedy: 'The host may be short of memory. Try again.',
  });
