// A point of format 2 tells a watcher without keys which objects it needs. That reveals no more than its locks do.

import { randomBytes } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { limits } from '../contract/limits.ts';
import { numberIn, parseKey } from './names.ts';

export const needsPrefix = 'needs.';

const count = z.number().int().nonnegative();
const mostNumber = 2 ** 22;

/**
 * Each entry has an ID, the bytes of the objects that are needed of it, and the runs of their numbers, from
 * the first to the last.
 */
const needsSchema = z.array(
  z.object({
    id: z.string().max(200),
    bytes: count,
    runs: z.array(z.tuple([count.max(mostNumber), count.max(mostNumber)])),
  }),
);
export type Needs = z.infer<typeof needsSchema>;

/** The name has the number of the objects and their bytes, for a watcher whose access key can only list. */
export function encodeNeeds(objects: Iterable<{ key: string; bytes: number }>): {
  name: string;
  content: Buffer;
} {
  const byId = new Map<string, { bytes: number; numbers: number[] }>();
  const all = { count: 0, bytes: 0 };
  for (const { key, bytes } of objects) {
    const id = parseKey(key)?.id ?? '';
    const ofId = byId.get(id) ?? { bytes: 0, numbers: [] };
    byId.set(id, ofId);
    ofId.numbers.push(numberIn(key) ?? 0);
    ofId.bytes += bytes;
    all.count++;
    all.bytes += bytes;
  }
  const needs: Needs = [...byId].map(([id, { bytes, numbers }]) => ({ id, bytes, runs: runsOf(numbers) }));
  return {
    name: `${needsPrefix}${all.count}.${all.bytes}.${randomBytes(4).toString('hex')}`,
    content: gzipSync(JSON.stringify(needs)),
  };
}

function runsOf(numbers: number[]): [number, number][] {
  const runs: [number, number][] = [];
  for (const number of numbers.sort((one, other) => one - other)) {
    const last = runs.at(-1);
    if (last !== undefined && number <= last[1] + 1) last[1] = number;
    else runs.push([number, number]);
  }
  return runs;
}

/** Undefined if it is damaged. Anyone who can write to the vault may have made it. */
export function decodeNeeds(content: Buffer): Needs | undefined {
  try {
    const text = gunzipSync(content, { maxOutputLength: limits.vaultAnswer.value }).toString();
    return needsSchema.safeParse(JSON.parse(text)).data;
  } catch {
    return undefined;
  }
}

/** What the name of such an object tells. Undefined for any other key. */
export function totalsIn(key: string): { count: number; bytes: number } | undefined {
  const [, objects, bytes] = /\/needs\.(\d+)\.(\d+)\.[0-9a-f]{8}$/.exec(key) ?? [];
  return objects === undefined ? undefined : { count: Number(objects), bytes: Number(bytes) };
}
