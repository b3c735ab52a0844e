import type { z } from 'zod';
import { type ErrorKind, MinimeError } from '../errors.ts';
import { withUnknownFields } from './unknownFields.ts';

/**
 * Rules for all JSON that Minime stores. This release is the older one at every later update, so it tells what a newer
 * one wrote from damage, leaves that alone, and keeps fields that it does not know when it writes.
 */

export type Stored<T> = { state: 'good'; value: T } | { state: 'newer' | 'damaged'; cause: string };

/**
 * A document is newer if it has a higher format than `knownFormat`, or is only invalid because of kinds that this release
 * lacks. Those without the field have format 1.
 */
export function readStored<T>(json: unknown, schema: z.ZodType<T>, knownFormat = 1): Stored<T> {
  const isNewerFormat = (value: unknown): value is number => typeof value === 'number' && value > knownFormat;
  const parsed = schema.safeParse(json);
  if (parsed.success && !isNewerFormat(valueAt(json, ['format'])))
    return { state: 'good', value: parsed.data };
  const issues = parsed.error?.issues ?? [];
  const format = [['format'], ...issues.map(({ path }) => path).filter((path) => path.at(-1) === 'format')]
    .map((path) => valueAt(json, path))
    .find(isNewerFormat);
  if (format !== undefined)
    return {
      state: 'newer',
      cause: `It has format ${format}; this release knows format ${knownFormat}.`,
    };
  const isUnknownKind = ({ code, path }: z.core.$ZodIssue): boolean =>
    (code === 'invalid_value' || (code === 'invalid_union' && path.at(-1) === 'kind')) &&
    path.at(-1) !== 'format' &&
    typeof valueAt(json, path) === 'string';
  const other = issues.find((issue) => !isUnknownKind(issue));
  if (other !== undefined) return { state: 'damaged', cause: `${other.path.join('.')}: ${other.message}` };
  return { state: 'newer', cause: `This release does not know its value of ${issues[0]?.path.join('.')}.` };
}

const valueAt = (json: unknown, path: readonly PropertyKey[]): unknown =>
  path.reduce((value, key) => (value as Record<PropertyKey, unknown> | null | undefined)?.[key], json);

/** Refuses to use or replace what a newer release has stored. `what` begins a sentence. */
export class NewerError extends MinimeError {
  constructor(what: string, cause: string, kind: ErrorKind = 'unsupported') {
    super({
      kind,
      message: `${what} was written by a newer Minime, and is left alone.`,
      cause,
      remedy: newerRemedy,
    });
  }
}

export const newerRemedy = 'Update Minime and the host program to the release that wrote it.';

/**
 * What to store in place of `before`: `next`, with the fields of `before` that this release does not know. Throws
 * `NewerError` if `before` is newer. If it is missing or damaged, that is just `next`.
 */
export function replaceStored<T>(before: unknown, schema: z.ZodType<T>, next: T, what: string): unknown {
  const found = readStored(before, schema);
  if (found.state === 'newer') throw new NewerError(what, found.cause);
  return found.state === 'good' ? withUnknownFields(before, found.value, next) : next;
}
