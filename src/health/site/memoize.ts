type Part = (state: never) => unknown;
/** What all parts together need. */
type StateOf<P extends readonly Part[]> = P[number] extends (state: infer S) => unknown ? S : never;
type Values<P extends readonly Part[]> = { [K in keyof P]: ReturnType<P[K]> };

/**
 * A selector over parts of the state. It recomputes only if one of the parts is a different object. It
 * remembers only the last result, which is enough because a page has only one store.
 */
export function memoize<const P extends readonly Part[], R>(
  parts: P,
  compute: (...values: Values<P>) => R,
): (state: StateOf<P>) => R {
  let last: { values: unknown[]; result: R } | null = null;
  return (state) => {
    const values = parts.map((part) => part(state as never));
    if (last === null || values.some((value, index) => !Object.is(value, last?.values[index]))) {
      // The cast is needed because `map` loses the order of the types.
      last = { values, result: compute(...(values as unknown as Values<P>)) };
    }
    return last.result;
  };
}

/**
 * For a map that is rebuilt as a whole although little of it has changed. Returns the previous object for
 * each entry whose content is equal, so components that show it do not render again. Values are equal if they
 * are the same object, lists if their elements are.
 */
export function keeper<T extends object>(): (now: ReadonlyMap<string, T>) => Map<string, T> {
  let before = new Map<string, T>();
  return (now) => {
    before = new Map([...now].map(([key, value]) => [key, kept(before.get(key), value)]));
    return before;
  };
}

/**
 * Like `memoize`, but for each key. Recomputes an entry only if one of its inputs is a different object (for
 * a list: if an element is). A result with equal content keeps its old object, as with `keeper`. `compute`
 * returns null if there is no entry for the key.
 */
export function memoizeEach<I extends readonly unknown[], T extends object>(
  compute: (...inputs: I) => T | null,
): (now: ReadonlyMap<string, I>) => Map<string, T> {
  let before = new Map<string, { inputs: I; result: T | null }>();
  return (now) => {
    const known = new Map<string, { inputs: I; result: T | null }>();
    const results = new Map<string, T>();
    for (const [key, inputs] of now) {
      const last = before.get(key);
      if (last?.inputs.every((input, index) => isSame(input, inputs[index])) === true) {
        known.set(key, last);
        if (last.result !== null) results.set(key, last.result);
        continue;
      }
      const result = compute(...inputs);
      const same = result === null ? null : kept(last?.result ?? undefined, result);
      known.set(key, { inputs, result: same });
      if (same !== null) results.set(key, same);
    }
    before = known;
    return results;
  };
}

function kept<T extends object>(before: T | undefined, now: T): T {
  if (before === undefined) return now;
  const keys = Object.keys(now) as (keyof T)[];
  const same =
    keys.length === Object.keys(before).length && keys.every((key) => isSame(before[key], now[key]));
  return same ? before : now;
}

function isSame(a: unknown, b: unknown): boolean {
  if (a === b || !Array.isArray(a) || !Array.isArray(b)) return Object.is(a, b);
  return a.length === b.length && a.every((element, index) => Object.is(element, b[index]));
}

/** Computes once for each object, which must never change. */
export function memoizeByObject<K extends object, R extends object>(compute: (key: K) => R): (key: K) => R {
  const known = new WeakMap<K, R>();
  return (key) => {
    let result = known.get(key);
    if (result === undefined) {
      result = compute(key);
      known.set(key, result);
    }
    return result;
  };
}
