import { expect, it } from 'vitest';
import { allKinds, withSite } from './run/routineSite.ts';

async function errorsInHistory(site, host = 'n1') {
  const { history } = (await site.order(host, 'status', {})).sections;
  return history.events.filter(({ severity }) => severity === 'error').map(({ text }) => text);
}

it.each(allKinds)('a pause and a clean stop of the site leave no error in the history: %s', (kind) =>
  withSite(kind, async (site) => {
    await site.order('n1', 'ha.pause', { minutes: 30 });
    await site.wait(200);
    await site.order('n1', 'ha.resume', {});
    await site.wait(200);
    await site.order('n1', 'site.stop', { withinS: 300 });
    await site.wait(200);
    for (const name of site.members) site.cluster.powerOn(name);
    await site.wait(200);
    expect(await errorsInHistory(site)).toEqual([]);
  }),
);

it('the loss of a host right after a short pause is an error in the history', () =>
  withSite('three with shared storage', async (site) => {
    await site.order('n1', 'ha.pause', { minutes: 30 });
    await site.order('n1', 'ha.resume', {});
    await site.wait(15);
    site.cluster.kill('n2');
    await site.wait(200);
    expect(await errorsInHistory(site)).toEqual(['n2 is no longer a member of the cluster.']);
  }));
