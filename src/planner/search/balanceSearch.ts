import type { Problem } from '../problem.ts';
import { Arrangement } from './arrangement.ts';
import { compareEvenness, Loads } from './evenness.ts';
import type { Items } from './items.ts';
import { largestFirst } from './repack.ts';
import { StateHash } from './stateHash.ts';
import { Steps } from './steps.ts';

/** Not attempted with more items than this, since the search could not prove anything within its limit. */
const MAX_ITEMS = 16;
const MAX_STEPS = 4_000;

/**
 * Searches all placements for one that is more even than `start`, skipping branches that cannot contain any.
 * `proved`: true if the search was completed.
 */
export function balanceSearch(problem: Problem, start: Arrangement): { hostOf: Int32Array; proved: boolean } {
  const { items } = start;
  if (problem.isRough === true || items.count > MAX_ITEMS) return { hostOf: start.hostOf, proved: false };
  const arrangement = new Arrangement(items);
  const loads = new Loads(problem, arrangement);
  const order = largestFirst(items);
  const steps = new Steps(MAX_STEPS);
  const likeness = hostLikeness(problem, items, arrangement);
  let hostOf = start.hostOf;
  let best = new Loads(problem, start).evenness();

  /** Returns false if the steps ran out. */
  const visit = (depth: number): boolean => {
    const now = loads.evenness();
    const item = order[depth];
    if (item === undefined) {
      if (compareEvenness(now, best) < 0) {
        best = now;
        hostOf = arrangement.hostOf.slice();
      }
      return true;
    }
    if (!steps.take()) return false;
    let spread = now.spread;
    for (const later of order.slice(depth)) spread += leastIncrease(arrangement, loads, later);
    if (compareEvenness({ peak: now.peak, spread }, best) >= 0) return true;
    const seen = new Set<string>();
    const hosts: { host: number; spread: number }[] = [];
    for (let host = 0; host < items.hostCount; host++) {
      if (!arrangement.fits(item, host) || seen.has(likeness(host))) continue;
      seen.add(likeness(host));
      hosts.push({ host, spread: increase(items, loads, item, host) });
    }
    for (const { host } of hosts.sort((a, b) => a.spread - b.spread)) {
      arrangement.place(item, host);
      const finished = visit(depth + 1);
      arrangement.remove(item);
      if (!finished) return false;
    }
    return true;
  };

  const proved = visit(0);
  return { hostOf, proved };
}

function increase(items: Items, loads: Loads, item: number, host: number): number {
  return loads.squares(host, items.memory[item], items.cpu[item]) - loads.squares(host);
}

/**
 * Returns the least that the item adds to the spread. This is a lower bound for later placement too, because
 * loads only grow from here on.
 */
function leastIncrease(arrangement: Arrangement, loads: Loads, item: number): number {
  let least = Number.POSITIVE_INFINITY;
  for (let host = 0; host < arrangement.items.hostCount; host++) {
    if (arrangement.fits(item, host)) least = Math.min(least, increase(arrangement.items, loads, item, host));
  }
  return least;
}

/**
 * Returns a function whose result is equal for interchangeable hosts. Unlike `StateHash` alone, it also
 * distinguishes hosts by total size and initial load.
 */
function hostLikeness(problem: Problem, items: Items, arrangement: Arrangement): (host: number) => string {
  const states = new StateHash(items, arrangement);
  const fixed = problem.hosts.map(
    ({ memoryTotal, cores }, host) =>
      `${memoryTotal} ${cores} ${problem.usedMemory[host]} ${problem.usedCpu[host]}`,
  );
  return (host) => `${states.of(host)} ${fixed[host]}`;
}
