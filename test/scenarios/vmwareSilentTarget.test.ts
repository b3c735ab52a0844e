import { describe, expect, it } from 'vitest';
import { withSite } from '../esxi-disasters/withSite.ts';

/** The keeper prefers e2 for db, which has no locks. */
const site = {
  hosts: [{ name: 'e1' }, { name: 'e2', memory: 64 }, { name: 'e3' }],
  vms: [{ name: 'db', host: 'e1', settings: { 'disk.locking': 'FALSE' } }],
  boards: ['e1', 'e2'],
};

async function loseE1ThenE2({ esxi, wait }, isDue: () => boolean): Promise<void> {
  esxi.cutPower('e1');
  for (let step = 0; step < 9000 && !isDue(); step++) await wait(0.01);
  esxi.set('e2', { connected: false });
}

describe('the host on which a failover starts a VM falls silent', () => {
  it.each([
    ['runs nothing', []],
    ['runs a VM whose lock shows that it lives', [{ name: 'mail', host: 'e2' }]],
  ])('before any request, and %s: it keeps its power, and the VM starts elsewhere', (_load, others) =>
    withSite({ ...site, vms: [...site.vms, ...others] }, async (running) => {
      const { esxi, wait, log } = running;
      await loseE1ThenE2(running, () => log.join().includes('-> waits-for-fencing'));
      await wait(600);
      expect(log.join()).toContain('starting: on e2');
      expect([esxi.host('e2').power, esxi.runsOn('db')]).toEqual(['on', ['e3']]);
    }),
  );

  it.each([
    ['registered', (esxi) => esxi.state('e2').vms.some(({ name }) => name === 'db')],
    ['started', (esxi) => esxi.runsOn('db').length > 0],
  ])('once it has %s the VM: no other host gets the VM until it is off', (_step, hasHappened) =>
    withSite(site, async (running) => {
      const { esxi, wait } = running;
      await loseE1ThenE2(running, () => hasHappened(esxi));
      await wait(180);
      expect(esxi.runsOn('db')).not.toContain('e3');
      await wait(420);
      expect([esxi.host('e2').power, esxi.runsOn('db')]).toEqual(['off', ['e3']]);
    }),
  );
});
