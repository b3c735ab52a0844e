import { expect, it } from 'vitest';
import { tryLater } from './again.ts';
import type { RoundVm } from './roundVm.ts';

const vm = (excluded: RoundVm['excluded']): RoundVm => ({
  ...{ uuid: 'a', name: 'a', homes: ['n1'], tier: 0, phase: 'down', attempts: [], reasons: [], excluded },
  ...{ figures: { uuid: 'a', name: 'a', memory: 1, vcpus: 1 }, handed: new Set<string>() },
});

/** Seconds after which the VM is tried within an hour, if every try fails. */
function triedAt(tried: RoundVm): number[] {
  const at: number[] = [];
  for (let now = 0; now < 3_600_000; now = tried.retry?.at ?? 0) {
    at.push(now / 1000);
    tryLater(tried, now);
  }
  return at;
}

it('retries a VM that does not start after a quarter of its time down, within bounds', () => {
  const at = triedAt(vm([{ host: 'n2', reason: 'It fails.' }]));
  expect(at.slice(0, 5)).toEqual([0, 15, 30, 45, 60]);
  const pauses = at.slice(1).map((time, index) => time - (at[index] ?? 0));
  expect(Math.max(...pauses)).toBe(300);
  expect(at).toHaveLength(26);
});

it('checks for room more often, since that starts nothing', () => {
  const at = triedAt(vm([]));
  const pauses = at.slice(1).map((time, index) => time - (at[index] ?? 0));
  expect([Math.min(...pauses), Math.max(...pauses)]).toEqual([15, 60]);
});
