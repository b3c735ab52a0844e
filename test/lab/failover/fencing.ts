import { describe, expect, test } from 'vitest';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { compareWithEmbedded } from './course.ts';
import type { Site } from './site.ts';

/** No failover of a host that may still be running. */
export function fencingTests(site: () => Site): void {
  describe('fencing fails', () => {
    test('nothing is started and an error is shown; once an admin confirms that the host is off, the failover continues', async () => {
      const { lab } = site();
      await site().setPolicy();
      site().begin();
      // No host can write a poison pill.
      await lab.breakDisk('sbd');
      await lab.kill('n3');
      try {
        await site().until('the failed fencing is told of', ({ hosts }) =>
          hosts.some(({ sections }) =>
            [...(sections.cluster?.problems ?? []), ...(sections.failover?.problems ?? [])].some(
              ({ severity, subject, host, id }) =>
                severity === 'error' && id.includes('fenc') && [subject, host].includes('n3'),
            ),
          ),
        );
        await site().poll('an attempt to fence n3 has failed', async () => {
          const logs = ['n1', 'n2'].map((host) => lab.exec(host, ['cat', `${hostPaths.state}/events.log`]));
          return (await Promise.all(logs)).some((log) => /\tfencing\tn3\t(?!0\t)/.test(log));
        });
        expect(await site().hostsOf('files')).toEqual([]);
        await expect(
          site().console.call('failover.confirmFenced', {
            clusterId: site().clusterId,
            target: 'n2',
            confirm: 'n2',
          }),
        ).rejects.toMatchObject({ kind: 'conflict' });
        const confirmedAt = Date.now();
        await site().console.call('failover.confirmFenced', {
          clusterId: site().clusterId,
          target: 'n3',
          confirm: 'n3',
        });
        const record = await site().ended('failover', ['n3']);
        expect(record.fencing['n3']).toContain('by hand');
        const files = site().vmIn(record, 'files');
        expect(files).toMatchObject({ outcome: 'running', handedOver: true });
        expect(files.attempts[0]?.startedAt, 'no start before the confirmation').toBeGreaterThan(confirmedAt);
        await site().expectExactlyOnce();
      } finally {
        await lab.mendDisk('sbd');
      }
      await lab.boot('n3');
      await site().untilQuiet();
      const { real, embedded } = await compareWithEmbedded(
        site(),
        'n3',
        `
          at 0s fencing-fails n3
          at 0s kill n3
          at 90s confirm-fenced n3
          at 100s fencing-works n3
          at 150s boot n3
          until 400s
        `,
        { placed: 'elsewhere' },
      );
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ files: 'n3' });
      expect(real).toEqual(embedded);
    });
  });
}
