import { describe } from 'vitest';
import { fencingTests } from './failover/fencing.ts';
import { manyHostTests } from './failover/manyHosts.ts';
import { networkTests } from './failover/networks.ts';
import { quorumDiskTests } from './failover/quorumDisks.ts';
import { siteOfSuite } from './failover/siteOfSuite.ts';

/** Hosts fail, and so do the networks, shared disks or other hosts that the failover needs. */
describe('outages', () => {
  const site = siteOfSuite('outages');

  networkTests(site);
  manyHostTests(site);
  quorumDiskTests(site);
  fencingTests(site);
});
