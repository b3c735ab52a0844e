import { expect, test } from 'vitest';
import { statusWith, vmNamed } from '../monitoring/testing/statuses.ts';
import { statusText } from './statusText.ts';

const linesOf = (change: Parameters<typeof statusWith>[0]) => statusText(statusWith(change)).split('\n');

test('does not count an outdated copy as a VM', () => {
  const old = vmNamed('db', { copy: { id: 'kvm:', standing: 'outdated' } });
  expect(linesOf(({ vms }) => vms.vms.push(old))[2]).toMatch(
    /^2 VMs, 1 running, 0 unprotected, \d backed up$/,
  );
});

test('names a problem once, even if two sections have it', () => {
  const problem = { id: 'no-quorum', severity: 'error', title: 'No quorum.' } as const;
  const lines = linesOf(({ policy, failover }) => [
    policy.problems.push(problem),
    failover.problems.push(problem),
  ]);
  expect(lines.slice(3)).toEqual(['error: No quorum.']);
});

test('speaks of no quorum on a single host', () => {
  expect(linesOf(({ cluster }) => Object.assign(cluster, { alone: true }))[1]).toBe('single host');
});
