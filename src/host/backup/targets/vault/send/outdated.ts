// Chooses the old parts that are mostly outdated. What they still hold is sent again, and then no new point needs them.

import { bytesIn } from '../catalog/chains.ts';
import { printOf, readSample } from '../format/prints.ts';
import type { InheritedPart } from './inherited.ts';

/** The parts whose samples are compared each night: at least so many, and so many for each new part. */
const leastExamined = 64;
const examinedForEachNew = 16;
/** Parts that hold nothing any more cost no upload, but their range is read once more. */
const mostChosen = 1024;

export interface Night {
  /** How many parts it has sent for this file. */
  newParts: number;
  /** The bytes, unpacked, that may be sent again. */
  budget: number;
  unit: number;
  /** Reads a piece of the file as it is now. It is not checked, since it only steers the choice. */
  read: (offset: number) => Promise<Buffer>;
}

const isOfFormat1 = ({ part }: InheritedPart): boolean => part.samples === undefined;
const plainOf = ({ part }: InheritedPart): number => part.plain ?? part.bytes;

/** The best come first. `parts`: of one file, the oldest first. */
export async function chooseOutdated(
  parts: readonly InheritedPart[],
  night: Night,
): Promise<InheritedPart[]> {
  const found = [
    ...parts.filter(({ moved }) => moved > 0).map((each) => ({ each, share: 0, cost: costOfRest(each) })),
    ...(await bySamples(parts, night)),
    ...outdatedOfFormat1(parts).map((each) => ({ each, share: 0.5, cost: plainOf(each) / 2 })),
  ].sort((one, other) => one.share - other.share);
  const chosen = new Set<InheritedPart>();
  let cost = 0;
  for (const next of found) {
    if (cost >= night.budget || chosen.size >= mostChosen + 2 * night.newParts) break;
    if (!chosen.has(next.each)) cost += next.cost;
    chosen.add(next.each);
  }
  return [...chosen];
}

function costOfRest(each: InheritedPart): number {
  const { start, end } = each.part;
  return (plainOf(each) / 2) * ((end - each.moved) / (end - start));
}

/**
 * Format 1 has no samples. Its changes go in any case, since they are no more than its full copy. That goes only once all
 * parts together are twice its size, so a disk that hardly changes is never sent again.
 */
function outdatedOfFormat1(parts: readonly InheritedPart[]): InheritedPart[] {
  const old = parts.filter(isOfFormat1);
  const whole = old.filter(({ part }) => part.name.includes('.whole.'));
  const sizeOf = (some: readonly InheritedPart[]): number => bytesIn(some.map(({ part }) => part));
  const changes = old.filter(({ part }) => !part.name.includes('.whole.'));
  return sizeOf(parts) > 2 * sizeOf(whole) ? [...changes, ...whole] : changes;
}

/** `share`: of its samples that are still the same. `cost`: the bytes that would be sent again. */
async function bySamples(
  parts: readonly InheritedPart[],
  night: Night,
): Promise<{ each: InheritedPart; share: number; cost: number }[]> {
  // A part with nothing but zeros has no samples, and takes no room.
  const sampled = parts.filter(({ part, moved }) => moved === 0 && (part.samples?.length ?? 0) > 0);
  const found: { each: InheritedPart; share: number; cost: number }[] = [];
  let misses = Math.max(leastExamined, examinedForEachNew * night.newParts);
  for (const each of inOrderOfExamination(sampled, Math.ceil(misses / 4))) {
    if (misses === 0 || found.length >= mostChosen + 2 * night.newParts) break;
    const share = await shareOfSame(each.part.samples ?? [], night);
    if (share < 0.5) found.push({ each, share, cost: share * plainOf(each) });
    else misses--;
  }
  return found;
}

/** What was written last is most often written again. The others come at random, so that each has its turn some night. */
function inOrderOfExamination(parts: readonly InheritedPart[], youngest: number): InheritedPart[] {
  const older = parts.slice(0, -youngest).map((each) => ({ each, order: Math.random() }));
  return [
    ...parts.slice(-youngest),
    ...older.sort((one, other) => one.order - other.order).map(({ each }) => each),
  ];
}

/** Resolves with 1 as soon as half of them are the same. */
async function shareOfSame(samples: readonly number[], { unit, read }: Night): Promise<number> {
  let same = 0;
  for (const sample of samples) {
    const { offset, print } = readSample(sample, unit);
    if (printOf(await read(offset), 0, unit) === print && 2 * ++same >= samples.length) return 1;
  }
  return same / samples.length;
}
