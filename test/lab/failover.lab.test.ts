import { describe } from 'vitest';
import { byHandTests } from './failover/byHand.ts';
import { leftLockTests } from './failover/leftLock.ts';
import { oneHostTests } from './failover/oneHost.ts';
import { plannedWorkTests } from './failover/plannedWork.ts';
import { returningTests } from './failover/returning.ts';
import { scriptTests } from './failover/scripts.ts';
import { siteOfSuite } from './failover/siteOfSuite.ts';
import { stoppedEngineTests } from './failover/stoppedEngine.ts';
import { vmActionTests } from './failover/vmActions.ts';

/** Single hosts fail, return and are serviced, and admins act on VMs. */
describe('failover', () => {
  const site = siteOfSuite('failover');

  vmActionTests(site);
  scriptTests(site);
  leftLockTests(site);
  oneHostTests(site);
  returningTests(site);
  byHandTests(site);
  plannedWorkTests(site);
  stoppedEngineTests(site);
});
