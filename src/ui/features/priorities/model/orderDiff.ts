import type { Policy, Tier } from '../../../../contract/cluster/policy.ts';
import { texts } from '../texts/changes.ts';
import { texts as common } from '../texts/common.ts';
import { longestIncreasing } from './longestRun.ts';

const words = texts.order;

interface Place {
  /** Index of the tier. */
  tier: number;
  /** Within the tier, from 1. */
  position: number;
}

interface Move {
  uuid: string;
  from: Place | null;
  to: Place | null;
}

/**
 * How the tiers and the places of the VMs differ, explained with as few moved VMs as possible. If two VMs
 * swapped places, reports the one in `moved` as moved.
 */
export function orderDiff(
  before: Policy,
  after: Policy,
  nameOf: (uuid: string) => string,
  moved: ReadonlySet<string>,
): DiffLine[] {
  const matches = matchTiers(before.tiers, after.tiers);
  return [...tierLines(before, after, matches), ...moveLines(before, after, matches, nameOf, moved)];
}

function tierLines(before: Policy, after: Policy, matches: ReadonlyMap<number, number>): DiffLine[] {
  const line = (name: string, what: string, text: string): DiffLine => ({
    part: 'order',
    about: `tier/${name}/${what}`,
    text,
  });
  const kept = before.tiers.flatMap((tier, index) => {
    const place = matches.get(index);
    const now = place === undefined ? undefined : after.tiers[place];
    return place === undefined || now === undefined ? [] : [{ tier, index, now, place }];
  });
  const found = new Set(matches.values());
  const staying = longestIncreasing(kept.map(({ place }) => place));
  return [
    ...before.tiers.flatMap(({ name }, index) =>
      matches.has(index) ? [] : [line(name, 'life', words.removed(name))],
    ),
    ...after.tiers.flatMap(({ name }, index) => (found.has(index) ? [] : [addedLine(after, index, name)])),
    ...kept.flatMap(({ tier, index, now, place }, order) => [
      ...(tier.name === now.name ? [] : [line(tier.name, 'name', words.renamed(tier.name, now.name))]),
      ...(staying.has(order) ? [] : [line(tier.name, 'place', words.moved(now.name, index + 1, place + 1))]),
      ...(JSON.stringify(tier.readiness) === JSON.stringify(now.readiness)
        ? []
        : [
            line(
              tier.name,
              'readiness',
              words.readiness(now.name, common.readiness(tier.readiness), common.readiness(now.readiness)),
            ),
          ]),
    ]),
  ];
}

function addedLine(after: Policy, index: number, name: string): DiffLine {
  const next = after.tiers[index + 1];
  const text = next === undefined ? words.addedLast(name) : words.added(name, next.name);
  return { part: 'order', about: `tier/${name}/life`, text };
}

function placesOf(policy: Policy): Map<string, Place> {
  const places = new Map<string, Place>();
  for (const [tier, { vms }] of policy.tiers.entries()) {
    for (const [index, uuid] of vms.entries()) {
      if (!places.has(uuid)) places.set(uuid, { tier, position: index + 1 });
    }
  }
  return places;
}

/** VMs that changed their tier, or their place among those that stayed in it, in their new order. */
function movesOf(
  before: Policy,
  after: Policy,
  matches: ReadonlyMap<number, number>,
  moved: ReadonlySet<string>,
): Move[] {
  const [was, is] = [placesOf(before), placesOf(after)];
  const staying = new Set<string>();
  for (const [from, to] of matches) {
    const both = (after.tiers[to]?.vms ?? []).filter(
      (uuid) => was.get(uuid)?.tier === from && is.get(uuid)?.tier === to,
    );
    const positions = both.map((uuid) => was.get(uuid)?.position ?? 0);
    for (const index of stayingIndexes(both, positions, moved)) staying.add(both[index] ?? '');
  }
  const uuids = [...is.keys(), ...[...was.keys()].filter((uuid) => !is.has(uuid))];
  return uuids
    .filter((uuid) => !staying.has(uuid))
    .map((uuid) => ({ uuid, from: was.get(uuid) ?? null, to: is.get(uuid) ?? null }));
}

/**
 * Indices of the VMs to report as not moved: as many as possible of those that the admin did not move, then
 * others that fit in between.
 */
function stayingIndexes(
  uuids: readonly string[],
  positions: readonly number[],
  moved: ReadonlySet<string>,
): number[] {
  const unmoved = [...uuids.keys()].filter((index) => !moved.has(uuids[index] ?? ''));
  const kept = longestIncreasing(unmoved.map((index) => positions[index] ?? 0));
  const staying = new Set(unmoved.filter((_, order) => kept.has(order)));
  for (const [index, uuid] of uuids.entries()) {
    if (!moved.has(uuid)) continue;
    const at = positions[index] ?? 0;
    const fits = [...staying].every((other) => other < index === (positions[other] ?? 0) < at);
    if (fits) staying.add(index);
  }
  return [...staying];
}

/** Groups VMs that moved together, from adjacent places to adjacent places. */
function inRuns(moves: readonly Move[]): Move[][] {
  const runs: Move[][] = [];
  for (const move of moves) {
    const run = runs.at(-1);
    const last = run?.at(-1);
    if (run !== undefined && last !== undefined && follows(last.from, move.from) && follows(last.to, move.to))
      run.push(move);
    else runs.push([move]);
  }
  return runs;
}

function follows(a: Place | null, b: Place | null): boolean {
  if (a === null || b === null) return a === b;
  return a.tier === b.tier && a.position + 1 === b.position;
}

/** Runs of fewer VMs than this are reported one by one. */
const LONG_RUN = 4;

function moveLines(
  before: Policy,
  after: Policy,
  matches: ReadonlyMap<number, number>,
  nameOf: (uuid: string) => string,
  moved: ReadonlySet<string>,
): DiffLine[] {
  const at = (policy: Policy, first: Place | null, last: Place | null) => {
    if (first === null || last === null) return words.noTier;
    const name = policy.tiers[first.tier]?.name ?? '';
    return first.position === last.position
      ? words.place(name, first.position)
      : words.places(name, first.position, last.position);
  };
  const tell = (who: string, run: Move[]) => {
    const [first, last] = [run[0], run.at(-1)];
    const from = at(before, first?.from ?? null, last?.from ?? null);
    return texts.difference(who, from, at(after, first?.to ?? null, last?.to ?? null));
  };
  return inRuns(movesOf(before, after, matches, moved)).flatMap((run): DiffLine[] => {
    const [first, last] = [run[0], run.at(-1)];
    if (run.length < LONG_RUN || first === undefined || last === undefined) {
      return run.map((move) => ({
        part: 'order',
        about: `vm/${move.uuid}/place`,
        text: tell(nameOf(move.uuid), [move]),
      }));
    }
    const who = words.run(nameOf(first.uuid), nameOf(last.uuid), run.length);
    return [{ part: 'order', about: `vm/${first.uuid}/place`, text: tell(who, run) }];
  });
}

/** One difference between two policies, in words. */
export interface DiffLine {
  part: keyof typeof common.parts;
  /** What the line is about. If two admins changed the same thing, this is the same in both lines. */
  about: string;
  text: string;
}

/**
 * Maps the index of each tier in `before` to that of the same tier in `after`. Tiers match by name. A renamed
 * tier matches the remaining one that has most of its VMs or, if it has no VMs, an empty one at the same
 * place.
 */
function matchTiers(before: readonly Tier[], after: readonly Tier[]): Map<number, number> {
  const matches = new Map<number, number>();
  for (const [index, { name }] of before.entries()) {
    const same = after.findIndex((tier) => tier.name === name);
    if (same >= 0) matches.set(index, same);
  }
  const free = new Set(after.keys());
  for (const index of matches.values()) free.delete(index);
  for (const [index, tier] of before.entries()) {
    if (matches.has(index)) continue;
    const vms = new Set(tier.vms);
    const [best] = [...free]
      .map((other) => ({ other, shared: after[other]?.vms.filter((uuid) => vms.has(uuid)).length ?? 0 }))
      .filter(({ other, shared }) =>
        vms.size === 0 ? other === index && after[other]?.vms.length === 0 : shared * 2 > vms.size,
      )
      .sort((a, b) => b.shared - a.shared);
    if (best === undefined) continue;
    matches.set(index, best.other);
    free.delete(best.other);
  }
  return matches;
}
