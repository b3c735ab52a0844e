import { expect, it } from 'vitest';
import { titleWithHost } from './titles.ts';

it('names the host unless the title does, and does not take n10 for n1', () => {
  expect(titleWithHost({ host: 'n1', title: 'The heartbeat to n10 was lost.' })).toBe(
    'n1: The heartbeat to n10 was lost.',
  );
  expect(titleWithHost({ host: 'n1', title: 'n1 has no watchdog.' })).toBe('n1 has no watchdog.');
  expect(titleWithHost({ title: 'The cluster has no quorum.' })).toBe('The cluster has no quorum.');
});
