import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Arrangement } from './arrangement.ts';
import { provablyTooMuch } from './bounds.ts';
import type { Items } from './items.ts';
import { rearrange } from './rearrange.ts';
import { repack } from './repack.ts';
import { search } from './search.ts';
import { Steps } from './steps.ts';

/** Packing questions with identical or similar hosts, where a search is most likely to skip too much. */
const shape = fc.record({
  rooms: fc.array(fc.constantFrom({ memory: 6, cpu: 6 }, { memory: 6, cpu: 6 }, { memory: 5, cpu: 8 }), {
    minLength: 2,
    maxLength: 4,
  }),
  items: fc.array(
    fc.record({
      memory: fc.integer({ min: 0, max: 5 }),
      cpu: fc.integer({ min: 0, max: 4 }),
      banned: fc.subarray([0, 1, 2, 3], { maxLength: 2 }),
      limited: fc.constantFrom(false, false, true),
    }),
    { minLength: 2, maxLength: 7 },
  ),
  apart: fc.array(fc.tuple(fc.nat({ max: 6 }), fc.nat({ max: 6 })), { maxLength: 4 }),
  needed: fc.array(fc.constantFrom(0, 0, 1), { minLength: 7, maxLength: 7 }),
  free: fc.array(fc.constantFrom(0, 1, 1, 2, Number.POSITIVE_INFINITY), { minLength: 4, maxLength: 4 }),
});

const samples = await fc.sample(shape, { numRuns: 600, seed: 3 });
const questions: Items[] = samples.map(({ rooms, items, apart, needed, free }) => ({
  count: items.length,
  hostCount: rooms.length,
  memory: Float64Array.from(items, (item) => item.memory),
  cpu: Float64Array.from(items, (item) => item.cpu),
  allowed: items.map(({ banned, limited }) =>
    Uint8Array.from(rooms, (_, host) => (limited && banned.includes(host) ? 0 : 1)),
  ),
  apart: items.map((_, item) => {
    const others = apart.flatMap(([a, b]) => (a === item ? [b] : b === item ? [a] : []));
    return others.filter((other) => other !== item && other < items.length);
  }),
  apartGroups: apart.filter(([a, b]) => a !== b && Math.max(a, b) < items.length),
  devices: [
    {
      needed: Float64Array.from(needed.slice(0, items.length)),
      free: Float64Array.from(free.slice(0, rooms.length)),
    },
  ],
  roomMemory: Float64Array.from(rooms, (room) => room.memory),
  roomCpu: Float64Array.from(rooms, (room) => room.cpu),
}));

function stands(items: Items, hostOf: readonly number[]): boolean {
  const sum = (values: Float64Array, host: number): number =>
    hostOf.reduce((all, at, item) => (at === host ? all + (values[item] ?? 0) : all), 0);
  const fits = Array.from(items.roomMemory.keys()).every(
    (host) =>
      sum(items.memory, host) <= (items.roomMemory[host] ?? 0) &&
      sum(items.cpu, host) <= (items.roomCpu[host] ?? 0) &&
      items.devices.every(({ needed, free }) => sum(needed, host) <= (free[host] ?? 0)),
  );
  const heeds = hostOf.every(
    (host, item) =>
      items.allowed[item]?.[host] === 1 && !(items.apart[item] ?? []).some((other) => hostOf[other] === host),
  );
  return fits && heeds;
}

function canBePacked(items: Items, hostOf: number[] = []): boolean {
  if (hostOf.length > 0 && !stands(items, hostOf)) return false;
  if (hostOf.length === items.count) return true;
  return Array.from(items.roomMemory.keys()).some((host) => canBePacked(items, [...hostOf, host]));
}

const answers = questions.map((items) => ({ items, possible: canBePacked(items) }));
const possible = answers.filter((answer) => answer.possible).map(({ items }) => items);

describe('packing', { timeout: 60_000 }, () => {
  it('is tested with both solvable and unsolvable questions', () => {
    expect(possible.length).toBeGreaterThan(100);
    expect(questions.length - possible.length).toBeGreaterThan(100);
  });

  it('is found by the search if and only if there is one', () => {
    for (const answer of answers) {
      const found = search(answer.items, new Steps(100_000));
      expect(found.kind).toBe(answer.possible ? 'found' : 'impossible');
      expect(found.kind !== 'found' || stands(answer.items, [...found.hostOf])).toBe(true);
    }
  });

  it('is found if two ways to fill the hosts differ only in which items share a host', () => {
    // a+b and x+y on two hosts leave no place for c. a+x and b+y leave the same room, and c fits.
    const [a, b, x, y, c] = [0, 1, 2, 3, 4];
    const apart: number[][] = [[c], [], [c], [], [a, x]];
    const items: Items = {
      count: 5,
      hostCount: 2,
      memory: Float64Array.of(2, 2, 2, 2, 1),
      cpu: new Float64Array(5),
      allowed: apart.map(() => Uint8Array.of(1, 1)),
      apart,
      apartGroups: [
        [a, c],
        [x, c],
      ],
      devices: [],
      roomMemory: Float64Array.of(5, 5),
      roomCpu: Float64Array.of(9, 9),
    };
    const found = search(items, new Steps(1000));
    const hostOf = found.kind === 'found' ? found.hostOf : null;
    expect(hostOf?.[a]).toBe(hostOf?.[x]);
    expect(hostOf?.[b]).toBe(hostOf?.[y]);
    expect(hostOf?.[c]).toBe(hostOf?.[y]);
    expect(found.kind).toBe('found');
  });

  it('is never excluded by counting if there is one', () => {
    for (const items of possible) {
      expect(provablyTooMuch(items)).toBe(false);
      for (let item = 0; item < items.count; item++) expect(provablyTooMuch(items, item)).toBe(false);
    }
  });

  it('is excluded by counting for many of the unsolvable questions', () => {
    const proved = answers.filter((answer) => !answer.possible && provablyTooMuch(answer.items)).length;
    expect(proved / (answers.length - possible.length)).toBeGreaterThan(0.4);
  });

  it('is usually found without a search', () => {
    const found = { repacked: 0, rearranged: 0 };
    for (const items of possible) {
      const all = Array.from({ length: items.count }, (_, item) => item);
      const packed = repack(items, new Steps(100_000));
      const rearranged = rearrange(new Arrangement(items), all, new Steps(100_000));
      for (const hostOf of [packed, rearranged])
        expect(hostOf === null || stands(items, [...hostOf])).toBe(true);
      if (packed !== null) found.repacked += 1;
      if (rearranged !== null) found.rearranged += 1;
    }
    expect(found.repacked / possible.length).toBeGreaterThan(0.8);
    expect(found.rearranged / possible.length).toBeGreaterThan(0.8);
  });
});
