export interface Trigger<V = void> {
  call(value: V): void;
  /** Drops a call that is still waiting. */
  cancel(): void;
}

/** The first call acts at once. Of those during the following interval, the last one acts when it ends. */
export function throttle<V = void>(intervalMs: number, act: (value: V) => void): Trigger<V> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let waiting: { value: V } | undefined;
  const cancel = (): void => {
    clearTimeout(timer);
    [timer, waiting] = [undefined, undefined];
  };
  const call = (value: V): void => {
    if (timer !== undefined) {
      waiting = { value };
      return;
    }
    timer = setTimeout(() => {
      const last = waiting;
      cancel();
      if (last !== undefined) call(last.value);
    }, intervalMs);
    act(value);
  };
  return { call, cancel };
}

/**
 * Acts after each of these pauses, once there are no more calls. A pause begins when the one before has ended: if the
 * machine stands still for a while, all timers that are due fire at once, before anything else has happened.
 */
export function debounce(pausesMs: readonly number[], act: () => void): Trigger {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const wait = ([ms, ...more]: readonly number[]): void => {
    clearTimeout(timer);
    if (ms === undefined) return;
    timer = setTimeout(() => {
      wait(more);
      act();
    }, ms);
  };
  return { call: () => wait(pausesMs), cancel: () => wait([]) };
}
