import { beforeAll, describe } from 'vitest';
import { siteOfSuite } from './failover/siteOfSuite.ts';
import { startLun } from './witnesses/lun.ts';
import { neverSilentTests } from './witnesses/neverSilent.ts';
import { unfenceableTests } from './witnesses/unfenceable.ts';
import { wholeStartTests } from './witnesses/wholeStart.ts';

/** Never twice, on a disk without locks, and never down in silence. Each test builds on the one before. */
describe('witnesses', () => {
  const site = siteOfSuite('witnesses');

  beforeAll(async () => {
    const { console: console_, clusterId, mailbox } = site();
    const settings = { email: null, webhook: { url: mailbox.url } };
    await console_.call('notifications.set', { clusterId, settings, revision: 0 });
    await startLun(site(), 'n2');
  });

  unfenceableTests(site);
  neverSilentTests(site);
  wholeStartTests(site);
});
