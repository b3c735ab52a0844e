import { describe, expect, test } from 'vitest';
import { compareWithEmbedded } from './course.ts';
import { type Site } from './site.ts';

/** The disk that lists the VMs to restart has a fault itself. */
export function quorumDiskTests(site: () => Site): void {
  describe('no host can mount the quorum disk of a failed host', () => {
    test('the console reports the reason, and the VMs start as soon as the disk is repaired', async () => {
      const { lab } = site();
      await site().setPolicy();
      site().begin();
      await lab.kill('n3');
      // Long before the host is fenced.
      await lab.breakDisk('qd-n3', 'unwritable');
      let mendedAt: number;
      try {
        // Not mended between its faults: the hosts look every few seconds, and would mount it.
        const tryAgain = await notMounted(site(), 'n3', /cannot be written/);
        await lab.breakDisk('qd-n3', 'unreadable');
        await tryAgain();
        await notMounted(site(), 'n3', /cannot be read.* Input\/output error/);
        await lab.breakDisk('qd-n3', 'gone');
        await tryAgain();
        await notMounted(site(), 'n3', /cannot be read.* Invalid argument/);
        expect(await site().hostsOf('files')).toEqual([]);
      } finally {
        mendedAt = Date.now();
        await lab.mendDisk('qd-n3');
      }
      // This time no admin helps. The cluster engine alone would wait two minutes.
      const record = await site().ended('failover', ['n3']);
      const files = site().vmIn(record, 'files');
      expect(files).toMatchObject({ outcome: 'running', handedOver: true });
      expect(files.attempts[0]?.startedAt, 'no start before the repair').toBeGreaterThan(mendedAt);
      await site().expectExactlyOnce();
      await lab.boot('n3');
      await site().untilQuiet();
      const course = `
        at 0s kill n3
        at 1s read-only-disk n3
        at 30s unreadable-disk n3
        at 35s lose-disk n3
        at 45s repair-disk n3
        at 100s boot n3
        until 300s
      `;
      const { real, embedded } = await compareWithEmbedded(site(), 'n3', course, { placed: 'elsewhere' });
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ files: 'n3' });
      expect(real).toEqual(embedded);
    });
  });
}

/**
 * Waits until the console reports that every other host has failed to mount the quorum disk of `home` for this reason.
 * Resolves with a function that runs the command that it suggests.
 */
async function notMounted(site: Site, home: string, reason: RegExp): Promise<() => Promise<unknown>> {
  const others = site.hostNames.filter((host) => host !== home);
  let command: string[] = [];
  await site.until(`no host can mount the quorum disk of ${home}: ${reason}`, ({ hosts }) =>
    hosts.some(({ connection, sections }) => {
      const problems = sections.cluster?.problems.filter(({ subject }) => subject === `quorum-disk-${home}`);
      if (connection.state !== 'online' || problems === undefined) return false;
      const failed = problems.filter(({ id, cause = '' }) => id === 'resource-failed' && reason.test(cause));
      command = failed[0]?.command?.split(' ') ?? [];
      return (
        problems.some(({ id }) => id === 'quorum-disk-not-mounted') &&
        others.every((name) => failed.some(({ host }) => host === name))
      );
    }),
  );
  return () => site.lab.exec('n1', command);
}
