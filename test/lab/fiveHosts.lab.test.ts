import { describe, expect, test } from 'vitest';
import { compareWithEmbedded } from './failover/course.ts';
import { ownerTests } from './failover/owners.ts';
import { siteOfSuite } from './failover/siteOfSuite.ts';

/** Two hosts fail. Of three hosts, that would cost the quorum. */
describe('five hosts', () => {
  const site = siteOfSuite('five', 5);

  describe('two of five hosts lose their power', () => {
    test('the others restart their VMs', async () => {
      const { lab } = site();
      await site().setPolicy();
      site().begin();
      await lab.kill('n2', 'n3');
      const record = await site().ended('failover', ['n2', 'n3']);
      for (const vm of ['wiki', 'files'] as const) expect(site().vmIn(record, vm).outcome).toBe('running');
      await site().expectExactlyOnce();
      await Promise.all([lab.boot('n2'), lab.boot('n3')]);
      await site().untilQuiet();
      const lost = 'at 0s kill n2 n3\nat 120s boot n2 n3\nuntil 400s';
      const { real, embedded } = await compareWithEmbedded(site(), 'n2', lost, { placed: 'elsewhere' });
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ wiki: 'n2', files: 'n3' });
      expect(real).toEqual(embedded);
    });
  });

  ownerTests(site);
});
