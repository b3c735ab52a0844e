import { expect, it } from 'vitest';
import { MinimeError } from '../../src/contract/errors.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { verdictOf } from '../../src/host/api/monitoring/pluginOutput.ts';

it('refused alarms fail the check on every host, and follow when the mail server takes one again', () =>
  VmwareSite.run(
    { linux: { vms: [{ name: 'directory', host: 'n3' }] }, hosts: [], vms: [] },
    async (site) => {
      const { options } = site.cluster;
      const { onMail } = options;
      options.onMail = () => {
        throw new MinimeError({ kind: 'auth-failed', message: 'No such user.' });
      };
      site.cluster.kill('n3');
      await site.wait(120);
      const refusals = async (host: string) =>
        (await site.health(host)).problems.filter(({ id }) => id === 'notifications-refused');
      for (const host of ['n1', 'n2']) {
        const problems = await refusals(host);
        expect(verdictOf({ ...(await site.health(host)), problems }).state).toBe('CRITICAL');
      }
      Object.assign(options, { onMail });
      for (const host of ['n1', 'n2']) await site.order(host, 'notifications.test', {});
      await site.wait(30);
      expect(await refusals('n2')).toEqual([]);
      expect(site.mails.filter((mail) => mail.includes('n3 failed:'))).toHaveLength(1);
    },
  ));
