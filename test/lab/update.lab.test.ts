import { describe } from 'vitest';
import { testUpdateFrom } from './update/clusterUpdates.ts';
import { earlierReleases } from './update/earlierRelease.ts';

// Each release takes about eight minutes, so the others have a suite of their own: `update-older`.
describe.each(earlierReleases.slice(-2))('a cluster of $commit', (earlier) => {
  testUpdateFrom(earlier);
});
