import { describe, expect, test } from 'vitest';
import { compareWithEmbedded } from './course.ts';
import { deleteJournal, journaled } from './journal.ts';
import { type Site } from './site.ts';

/**
 * Journal steps after which the owner of a failover is killed. This needs five hosts: of three, losing two
 * would cost the quorum.
 */
const steps = ['begun', 'surveyed', 'planned', 'starting', 'started', 'handed'];

/** The host that runs a failover dies too. */
export function ownerTests(site: () => Site): void {
  describe('the owner of a failover loses its power', () => {
    test.each(steps)('after “%s” is in its journal, while the start of a VM hangs', async (step) => {
      const { lab, hostNames } = site();
      // web hangs on the first host that starts it, so the failover is not over before its owner dies. In the
      // later steps that start has already been requested, so it must outlast the change of owner. No VM may
      // be started on the owner, because it would die with it.
      const startTimeoutS = step === 'started' || step === 'handed' ? 60 : 20;
      const policy = { preferred: { db: 'n5', web: 'n5', mail: 'n4' }, failover: { startTimeoutS } } as const;
      await site().setPolicy(policy);
      const letWebStart = await site().breakStart('n5', 'web', 'hang');
      await Promise.all(hostNames.map((host) => deleteJournal(site(), host)));
      site().begin();
      await lab.kill('n1');
      const owner = await journaled(site(), 'n1', step);
      await lab.kill(owner);
      const record = await site().ended('failover', ['n1']);
      await letWebStart();
      expect(record.owners.length).toBeGreaterThan(1);
      expect(record.owners[0]?.host).toBe(owner);
      const web = site().vmIn(record, 'web');
      expect(web.outcome).toBe('running');
      await site().expectExactlyOnce();

      await Promise.all([lab.boot('n1'), lab.boot(owner)]);
      await site().untilQuiet();
      await site().expectExactlyOnce();
      // The owner that died also gets the final run record.
      const { sections } = await site().console.view(owner);
      expect(sections.history?.failovers.find(({ id }) => id === record.id)?.ended).toBeDefined();
      const { real, embedded } = await compareWithEmbedded(site(), 'n1', scriptsOf(step), {
        ...policy,
        placed: 'elsewhere',
      });
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n1', web: 'n1', mail: 'n1' });
      expect(real).toEqual(embedded);
    });
  });
}

/**
 * The power goes a moment after the step, by when the owner may have written the next one. A start is in the journal
 * before it is requested, so the next owner cannot know whether it was. `begun` is followed by the survey, which takes longer.
 */
function scriptsOf(step: string): string[] {
  const isEarly = steps.indexOf(step) < steps.indexOf('starting');
  const moments = [
    step === 'begun' ? 'surveyed' : step,
    `${step} +0.5s`,
    isEarly ? 'starting' : 'starting 2',
  ];
  const deaths = moments.map((moment) => `when ${moment} kill-owner`);
  return [...deaths, ...(isEarly ? [] : ['n4', 'n5'].map(deathWithoutRequestTo))].map(
    (death) => `
      at 0s start-hangs web n5
      at 0s kill n1
      ${death}
      at 150s boot
      until 500s
    `,
  );
}

/** web and mail are requested together, each on its own connection. The owner may die when only one request has left. */
const deathWithoutRequestTo = (host: string): string => `
  when starting 2 close-port ${host}
  when starting 2 +0.01s kill-owner
  when starting 2 +1s heal
`;
