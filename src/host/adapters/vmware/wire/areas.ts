import { MinimeError } from '../../../../contract/errors.ts';
import type { Area } from '../../../ports/vmware.ts';

/** Adds an area that starts no earlier than the last one, and joins the two if they touch. */
export function append(areas: Area[], { start, length }: Area): void {
  const last = areas.at(-1);
  if (last === undefined || last.start + last.length < start) areas.push({ start, length });
  else last.length = Math.max(last.length, start + length - last.start);
}

export function mustLieWithin(size: number, offset: number, length: number): void {
  if ([offset, length].every((one) => Number.isSafeInteger(one) && one >= 0) && offset + length <= size)
    return;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${length} bytes at ${offset} lie outside a disk of ${size} bytes.`,
  });
}

/**
 * Works on all parts of `bytes` at once. `at`: where the part begins in them. Waits for all even if one fails, since the
 * caller may then use `bytes` for something else.
 */
export async function inParts(
  bytes: Buffer,
  size: number,
  work: (part: Buffer, at: number) => Promise<unknown>,
): Promise<void> {
  const starts = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) => index * size);
  const parts = starts.map((at) => work(bytes.subarray(at, at + size), at));
  await Promise.allSettled(parts);
  await Promise.all(parts);
}
