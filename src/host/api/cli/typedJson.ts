import { type ParseError, parse, printParseErrorCode } from 'jsonc-parser';
import type { z } from 'zod';
import { MinimeError } from '../../../contract/errors.ts';
import { type Limit, shownLimit } from '../../../contract/limits.ts';

/**
 * Reads JSON that a person has edited. Unlike a program's, its unknown keys are mistakes. `problem`: what is wrong, and
 * where.
 */
export function readTypedJson<T>(bytes: Buffer, schema: z.ZodType<T>): { value: T } | { problem: string } {
  const text = decodeTyped(bytes);
  if (text.trim() === '') return { problem: 'The input is empty.' };
  const errors: ParseError[] = [];
  const given: unknown = parse(text, errors, { disallowComments: true });
  const [error] = errors;
  if (error !== undefined) {
    const lines = text.slice(0, error.offset).split('\n');
    const isComma = /,\s*$/.test(lines.join('\n')) && /^[\]}]/.test(text.slice(error.offset));
    const what = isComma
      ? 'the comma before this must go'
      : printParseErrorCode(error.error)
          .replace(/\B[A-Z]/g, ' $&')
          .toLowerCase();
    return {
      problem: `It is not JSON: line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}: ${what}.`,
    };
  }
  const read = schema.safeParse(given);
  if (!read.success) {
    const [issue] = read.error.issues;
    return { problem: `${issue?.path.join('.') || 'Input'}: ${issue?.message}` };
  }
  const dropped = droppedKeys(given, read.data, []);
  return dropped.length === 0
    ? { value: read.data }
    : { problem: `There is no such setting: ${dropped.slice(0, 10).join(', ')}.` };
}

/** Windows writes UTF-16 where a shell redirects, and marks UTF-8 as such. */
export function decodeTyped(bytes: Buffer): string {
  const mark = bytes.toString('hex', 0, 2);
  if (bytes.length % 2 === 0 && mark === 'feff') return decodeTyped(Buffer.from(bytes).swap16());
  return bytes.toString(mark === 'fffe' ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '');
}

function droppedKeys(given: unknown, read: unknown, path: readonly string[]): string[] {
  if (typeof given !== 'object' || given === null || typeof read !== 'object' || read === null) return [];
  return Object.entries(given).flatMap(([key, value]) =>
    Object.hasOwn(read, key)
      ? droppedKeys(value, (read as Record<string, unknown>)[key], [...path, key])
      : [[...path, key].join('.')],
  );
}

export async function readInput(input: NodeJS.ReadableStream, limit: Limit, remedy: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of input) {
    chunks.push(Buffer.from(chunk));
    size += Buffer.byteLength(chunk);
    if (size <= limit.value) continue;
    throw new MinimeError({
      kind: 'invalid-input',
      message: `The input has more than ${shownLimit(limit)}. Nothing was changed.`,
      remedy,
    });
  }
  return Buffer.concat(chunks);
}
