import type { Host } from '../../host/host.ts';
import type { Clock } from '../../host/ports/clock.ts';
import type { Sleeper } from '../../util/timeLimit.ts';
import type { WallClock } from '../time/wallClock.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import { isSpinning, reportSpin } from './spinGuard.ts';

/**
 * The lifetime of a boot, or of one program on a host. Promises of a dead program never settle, so it can do
 * nothing more, wherever it was.
 */
export class Life {
  readonly #parent: Life | undefined;
  #over = false;
  readonly #onEnd = new Set<() => void>();

  constructor(parent?: Life) {
    this.#parent = parent;
    if (parent?.over === true) this.#over = true;
    else if (parent !== undefined) parent.#onEnd.add(this.#end);
  }

  get over(): boolean {
    return this.#over;
  }

  readonly #end = (): void => this.end();

  end(): void {
    if (this.#over) return;
    this.#over = true;
    if (this.#parent !== undefined) this.#parent.#onEnd.delete(this.#end);
    for (const call of [...this.#onEnd]) call();
    this.#onEnd.clear();
  }

  /** Returns a function that cancels the call. */
  onEnd(call: () => void): () => void {
    this.#onEnd.add(call);
    return () => void this.#onEnd.delete(call);
  }

  /** Settles like `promise`, or never if this life ends first. */
  receive<T>(promise: Promise<T>): Promise<T> {
    // Passing on a rejection in this way is much faster than throwing it again.
    return new Promise((resolve, reject) => {
      promise.then(
        (value) => this.#over || resolve(value),
        (error: Error) => this.#over || reject(error),
      );
    });
  }
}

export const never = <T>(): Promise<T> => new Promise(() => undefined);

/** Methods that return immediately. All others return promises. */
const immediate = new Set(['now', 'elapsed', 'folderOf', 'at', 'watch']);

/** Wraps a port for a program: its calls never settle once the program is dead. */
export function portIn<T extends object>(life: Life, port: T): T {
  const wrapped = new Map<unknown, unknown>();
  return new Proxy(port, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name, target);
      const before = wrapped.get(member);
      if (before !== undefined) return before;
      const isPart = typeof member === 'object' && member !== null;
      if (!isPart && typeof member !== 'function') return member;
      const made = isPart ? portIn(life, member) : methodIn(life, target, name, member as Method);
      wrapped.set(member, made);
      return made;
    },
  });
}

type Method = (...given: unknown[]) => unknown;

const methodIn = (life: Life, port: object, name: string | symbol, method: Method): unknown =>
  immediate.has(String(name))
    ? method.bind(port)
    : (...given: unknown[]) => {
        if (isSpinning()) {
          reportSpin(String(name));
          life.end();
        }
        return life.over ? never() : life.receive(method.apply(port, given) as Promise<unknown>);
      };

/** Returns the clock of a program. Its timers do not fire once the program is dead. */
export const clockIn = (life: Life, clock: WorldClock, wall: WallClock): Clock & Required<Sleeper> => ({
  now: () => wall.shownAt(clock.now()),
  elapsed: () => clock.elapsed(),
  sleep: (ms, signal) => (life.over ? never() : life.receive(sleepOn(clock, ms, signal))),
  after: (ms, call) => clock.after(ms, () => life.over || call()),
});

/** A program that runs on an embedded host. */
export interface Program {
  life: Life;
  host: Host;
}
