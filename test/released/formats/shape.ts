/** Keys of this form are data, such as a UUID, a path or the name of a host, and no fields. */
const isData = /[^a-z\d]|^[ne]\d$|^[\da-f]{8}$/i;

/**
 * Lists the fields that hold a value, with their types, e.g. `.vms[].name: string`. The order and the length of lists
 * do not matter, and an empty list adds nothing.
 */
export function shapeOf(value: unknown, path = ''): string[] {
  if (value === null) return [];
  if (value instanceof Buffer) return value.length === 0 ? [] : [`${path}: bytes`];
  if (typeof value !== 'object') return [`${path}: ${typeof value}`];
  const stepTo = (key: string): string => (Array.isArray(value) || isData.test(key) ? '[]' : `.${key}`);
  return [...new Set(Object.entries(value).flatMap(([key, inner]) => shapeOf(inner, path + stepTo(key))))];
}
