const kindOf = (value: unknown): string =>
  value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;

/** What `then` has and `now` lacks or has changed, one sentence each. `now` may have more. */
export const lost = (now: unknown, then: unknown): string[] => compare(now, then, '', Object.is);

/** The same for fields and their types, whatever the values. */
export const lostFields = (now: unknown, then: unknown): string[] => compare(now, then, '', () => true);

function compare(
  now: unknown,
  then: unknown,
  path: string,
  isSame: (a: unknown, b: unknown) => boolean,
): string[] {
  if (kindOf(now) !== kindOf(then)) return [`${path} was ${kindOf(then)}, and is ${kindOf(now)}`];
  if (typeof then !== 'object' || then === null)
    return isSame(now, then) ? [] : [`${path} was ${JSON.stringify(then)}, and is ${JSON.stringify(now)}`];
  // UEFI variables take half a megabyte, and comparing them byte by byte takes seconds.
  if (then instanceof Buffer && now instanceof Buffer && then.equals(now)) return [];
  return Object.entries(then).flatMap(([name, value]) =>
    compare((now as Record<string, unknown>)[name], value, `${path}.${name}`, isSame),
  );
}
