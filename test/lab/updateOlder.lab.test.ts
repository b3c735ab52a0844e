import { describe } from 'vitest';
import { testUpdateFrom } from './update/clusterUpdates.ts';
import { earlierReleases } from './update/earlierRelease.ts';

// The suite `update` has the last two releases.
describe.each(earlierReleases.slice(0, -2))('a cluster of $commit', (earlier) => {
  testUpdateFrom(earlier);
});
