import { describe, expect, test } from 'vitest';
import { compareWithEmbedded } from './course.ts';
import { deleteJournal, journaled } from './journal.ts';
import type { Site } from './site.ts';

/** The agent that runs a failover dies, and the failed host returns before the failover has ended. */
export function returningTests(site: () => Site): void {
  describe('a failed host returns during its failover', () => {
    test('after the agent that began it was killed, the failover continues, and nothing starts twice', async () => {
      const { lab } = site();
      await site().untilTried('db', 'web');
      // web hangs on the first host that starts it until n1 has returned, which must take less than the timeout.
      const policy = { preferred: { web: 'n2', db: 'n3' }, failover: { startTimeoutS: 400 } } as const;
      await site().setPolicy(policy);
      const letWebStart = await site().breakStart('n2', 'web', 'hang');
      await deleteJournal(site(), 'n1');
      site().begin();
      await lab.kill('n1');
      // db and mail are done, only web is missing.
      const owner = await journaled(site(), 'n1', 'handed', 2);
      const agent = async (): Promise<string> =>
        await lab.exec(owner, ['systemctl', 'show', '--property=MainPID', '--value', 'minime-agent']);
      const killed = await agent();
      await lab.exec(owner, ['kill', '-KILL', killed.trim()]);
      await lab.boot('n1');
      await site().until('n1 continues the failover', ({ hosts }) =>
        hosts.some(({ sections }) =>
          sections.history?.failovers.some(
            ({ kind, begun, owner }) => kind === 'failover' && begun >= site().since && owner === 'n1',
          ),
        ),
      );
      await site().endHanging('n2');
      const record = await site().ended('failover', ['n1']);
      await letWebStart();
      expect(record.owners.map(({ host }) => host)).toEqual([owner, 'n1']);
      expect([killed.trim(), '0']).not.toContain((await agent()).trim());
      expect(site().vmIn(record, 'db')).toMatchObject({ outcome: 'running', host: 'n3' });
      const web = site().vmIn(record, 'web');
      expect(web).toMatchObject({ outcome: 'running', attempts: expect.anything() });
      expect(web.attempts[0]).toMatchObject({ host: 'n2' });
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n3', web: web.host });
      await site().untilQuiet();
      const { real, embedded } = await compareWithEmbedded(
        site(),
        'n1',
        `
          at 0s start-hangs web n2
          at 0s kill n1
          when handed 2 kill-failover
          at 40s boot n1
          at 500s starts-work n2
          until 700s
        `,
        { ...policy, placed: 'anywhere' },
      );
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n1', web: 'n1', mail: 'n1' });
      expect(real).toEqual(embedded);
    });
  });
}
