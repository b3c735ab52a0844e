import { expect, test } from 'vitest';
import type { HostStatus } from '../../../contract/host-api/hostState.ts';
import { vmNamed } from '../monitoring/testing/statuses.ts';
import { statusText } from './statusText.ts';

const withProblem = (title: string) => ({ problems: [{ id: 'any', severity: 'error', title }] });
const linesOf = (sections: object) =>
  statusText({ sections, errors: [] } as unknown as HostStatus).split('\n');

test.each(['system', 'policy', 'failover', 'backups'])('names the problems of the section %s', (section) => {
  expect(linesOf({ [section]: withProblem('db stays down.') }).at(-1)).toBe('error: db stays down.');
});

test('does not count an outdated copy as a VM', () => {
  const vms = [vmNamed('web'), vmNamed('db', { copy: { id: 'kvm:', standing: 'outdated' } })];
  expect(linesOf({ vms: { vms } })[2]).toBe('1 VMs, 1 running, 0 unprotected');
});

test('names a problem once, even if two sections have it', () => {
  const lines = linesOf({ policy: withProblem('No quorum.'), failover: withProblem('No quorum.') });
  expect(lines.slice(3)).toEqual(['error: No quorum.']);
});
