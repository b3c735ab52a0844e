import { timeLimit } from '../../../../util/timeLimit.ts';

/** The numbered requests of one connection that wait for their answers. The first failure ends them all. */
export class Requests<Request, Answer> {
  readonly #waiting = new Map<
    number,
    { request: Request; resolve(answer: Answer): void; reject(error: Error): void }
  >();
  readonly #silence: { ms: number; error(): Error };
  readonly #onFailure: (error: Error) => void;
  #limit: { cancel(): void } | undefined;
  #next = 0;
  #failure: Error | undefined;

  /** `silence`: how long no request may be answered while any waits. */
  constructor(silence: { ms: number; error(): Error }, onFailure: (error: Error) => void) {
    this.#silence = silence;
    this.#onFailure = onFailure;
  }

  get failure(): Error | undefined {
    return this.#failure;
  }

  get isIdle(): boolean {
    return this.#waiting.size === 0;
  }

  add(request: Request, send: (id: number) => void): Promise<Answer> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const id = this.#next;
    this.#next = (id + 1) >>> 0;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { request, resolve, reject });
      if (this.#waiting.size === 1) this.#watch();
      send(id);
    });
  }

  get(id: number): Request | undefined {
    return this.#waiting.get(id)?.request;
  }

  answer(id: number, answer: Answer): void {
    this.#waiting.get(id)?.resolve(answer);
    this.#waiting.delete(id);
    this.#watch();
  }

  fail(error: Error): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    for (const waiting of this.#waiting.values()) waiting.reject(error);
    this.#waiting.clear();
    this.#watch();
    this.#onFailure(error);
  }

  #watch(): void {
    this.#limit?.cancel();
    if (!this.isIdle) this.#limit = timeLimit(this.#silence.ms, () => this.fail(this.#silence.error()));
  }
}
