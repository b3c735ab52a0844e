import { expect, it } from 'vitest';
import { allSuites, suitesWithHosts } from './suites.ts';

it('knows the names of the longest suites with real hosts', () => {
  const names = suitesWithHosts(allSuites()).map(({ name }) => name);
  expect(names.slice(0, 3)).toEqual(['lab failover', 'lab deployment', 'e2e console']);
  expect(names.indexOf('lab pointFiles')).toBe(7);
});
