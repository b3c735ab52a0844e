/**
 * Assigns VMs to the row elements of the page. An element that is no longer needed goes to a VM that has come
 * into view, in order. Scrolling then only changes texts, instead of creating, styling and removing elements.
 * Pure.
 */
export function assignSlots(
  before: ReadonlyMap<string, number>,
  keys: readonly string[],
): ReadonlyMap<string, number> {
  const staying = keys.filter((key) => before.has(key));
  // After a long jump, new texts in the few rows that stay cost less than moving all others around them.
  const isJump = Math.min(before.size, keys.length) - staying.length > Math.max(staying.length, 4);
  const kept = new Map(isJump ? [] : staying.map((key) => [key, before.get(key)]));
  const free = [...before].flatMap(([key, slot]) => (kept.has(key) ? [] : slot));
  let next = Math.max(-1, ...before.values()) + 1;
  return new Map(keys.map((key) => [key, kept.get(key) ?? free.shift() ?? next++]));
}
