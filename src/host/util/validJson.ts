import type { z } from 'zod';
import { parseJson } from './json.ts';

/** These limits keep what is remembered for one schema small. */
const longestText = 16 * 1024;
const mostTexts = 8;
const deepest = 32;

const recent = new WeakMap<z.ZodType, { text: string; value: unknown }[]>();

/**
 * Returns what the schema makes of this JSON text, or undefined if the text does not match. The loops of the agent read
 * the same texts again and again, so the latest results are remembered. The schema must therefore depend on nothing but
 * its input. Each caller gets its own copy of all arrays and plain objects, and may change them.
 */
export function validJson<T>(text: string, schema: z.ZodType<T>): T | undefined {
  const results = recent.get(schema) ?? [];
  const known = results.find((result) => result.text === text);
  if (known !== undefined) return cloneOf(known.value) as T | undefined;
  const value = schema.safeParse(parseJson(text)).data;
  if (text.length > longestText) return value;
  try {
    recent.set(schema, [{ text, value: cloneOf(value) }, ...results.slice(0, mostTexts - 1)]);
  } catch {
    // A value that is nested too deeply to be copied is not remembered.
  }
  return value;
}

/** `structuredClone` would take as long as parsing the text again. */
function cloneOf(value: unknown, depth = 0): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (depth > deepest) throw new RangeError(`The value has more than ${deepest} levels.`);
  if (Array.isArray(value)) return value.map((item) => cloneOf(item, depth + 1));
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  const clone: Record<string, unknown> = { ...value };
  for (const name of Object.keys(clone))
    if (typeof clone[name] === 'object') clone[name] = cloneOf(clone[name], depth + 1);
  return clone;
}
