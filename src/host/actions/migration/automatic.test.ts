import { expect, it } from 'vitest';
import { dueForFailback, type FailbackView, retryAfterMs, stableAfterMs } from './automatic.ts';

const now = 1_700_000_000_000;
const vm = { uuid: 'a', name: 'a', to: 'n2', at: now - 1, state: 'cleared' as const };
const due = (view: Partial<FailbackView>): string[] =>
  dueForFailback({
    failback: 'automatic',
    now,
    rejoinedAt: now - stableAfterMs,
    leaving: false,
    moved: [vm],
    tried: {},
    ...view,
  });

it('brings VMs home if the policy says so and their host has been back for a while', () => {
  expect(due({})).toEqual(['a']);
});

it('does so even if the clock was ahead when the host came back, or at the last try', () => {
  expect(due({ rejoinedAt: now + 3600_000, tried: { a: now + 3600_000 } })).toEqual(['a']);
});

it.each<[string, Partial<FailbackView>]>([
  ['the VM is just leaving, perhaps for its home', { moved: [{ ...vm, state: 'leaving' }] }],
  ['the VM belongs to another host', { moved: [{ ...vm, home: 'n3' }] }],
  ['the policy leaves it to the admin', { failback: 'manual' }],
  ['the host has not rejoined', { rejoinedAt: undefined }],
  ['the host came back only recently', { rejoinedAt: now - stableAfterMs + 1 }],
  ['the host is in maintenance or shutting down', { leaving: true }],
  ['the last try was recent', { tried: { a: now - retryAfterMs + 1 } }],
])('does not if %s', (_why, view) => {
  expect(due(view)).toEqual([]);
});
