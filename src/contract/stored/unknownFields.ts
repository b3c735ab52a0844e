type Fields = Record<string, unknown>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const own = (fields: Fields, name: string): unknown =>
  Object.hasOwn(fields, name) ? fields[name] : undefined;

/** As JSON: the order of fields does not count, nor do those that are undefined. */
export function isSameJson(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, index) => isSameJson(item, b[index]));
  if (!isFields(a) || !isFields(b)) return false;
  return (
    Object.keys(a).every((name) => isSameJson(a[name], own(b, name))) &&
    Object.keys(b).every((name) => b[name] === undefined || Object.hasOwn(a, name))
  );
}

/** The fields by which an item of a list is recognised after a change, best first. */
const identifying = ['id', 'uuid', 'problem', 'path', 'name'];

function identityOf(item: unknown): string | undefined {
  if (!isFields(item)) return undefined;
  const name = identifying.find((each) => typeof item[each] === 'string');
  return name === undefined ? undefined : `${name} ${String(item[name])}`;
}

/**
 * Applies the change from `known` to `next` to `stored`, of which `known` is the part that this release understands.
 * So the rest stays, unless the object or item that holds it was removed.
 */
export function withUnknownFields(stored: unknown, known: unknown, next: unknown): unknown {
  if (isSameJson(known, next)) return stored === undefined ? next : stored;
  if (Array.isArray(stored) && Array.isArray(known) && Array.isArray(next))
    return stored.length === known.length ? ofItems(stored, known, next) : next;
  if (!isFields(stored) || !isFields(known) || !isFields(next)) return next;
  // Fields of one kind of a union mean nothing in another.
  if (known.kind !== next.kind) return next;
  return Object.fromEntries([
    ...Object.entries(next).map(([name, value]) => [
      name,
      value === undefined ? value : withUnknownFields(own(stored, name), own(known, name), value),
    ]),
    ...Object.entries(stored).filter(([name]) => !Object.hasOwn(known, name) && !Object.hasOwn(next, name)),
  ]);
}

function ofItems(stored: unknown[], known: unknown[], next: unknown[]): unknown[] {
  const places = new Map(known.map((item, index) => [identityOf(item), index]));
  return next.map((item) => {
    if (typeof item !== 'object') return item;
    const identity = identityOf(item);
    const index =
      identity === undefined
        ? known.findIndex((each) => isSameJson(each, item))
        : (places.get(identity) ?? -1);
    return index < 0 ? item : withUnknownFields(stored[index], known[index], item);
  });
}
