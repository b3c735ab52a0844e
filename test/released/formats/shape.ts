/** Keys of this form are data, such as a UUID, a path or the name of a host, and no fields. */
const isData = /[^a-z\d]|^[ne]\d$|^[\da-f]{8}$/i;

/** Lists all fields with their types, e.g. `.vms[].name: string`. The order and the length of lists do not matter. */
export function fieldsOf(value: unknown, path = ''): string[] {
  if (value instanceof Buffer) return value.length === 0 ? [] : [`${path}: bytes`];
  if (value === null) return [`${path}: null`];
  if (typeof value !== 'object') return [`${path}: ${typeof value}`];
  const isList = Array.isArray(value);
  const inner = Object.entries(value).flatMap(([key, each]) =>
    fieldsOf(each, isList || isData.test(key) ? `${path}[]` : `${path}.${key}`),
  );
  return [`${path}: ${isList ? 'list' : 'object'}`, ...new Set(inner)];
}

/** Lists only the fields that hold a value, so an empty list adds nothing. */
export const shapeOf = (value: unknown): string[] =>
  fieldsOf(value).filter((field) => !/: (list|object|null)$/.test(field));
