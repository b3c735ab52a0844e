import { expect, it } from 'vitest';
import { disksFromPoints } from '../../src/contract/backups/pointPlace.ts';
import { moved, order, ready, runsOn, small, web } from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { errors, harm, withSite } from './run/routineSite.ts';
import { expectDone, restore, uuid, withWeb } from './run/web.ts';

const pause = (site) => site.order('n1', 'ha.pause', { minutes: 30, by: 'ann' });
const withMovable = (test) => VmwareSite.run({ ...small, vms: [web] }, test);

it.each([0, 3, 8])('a pause that comes %i s after a switch to KVM waits until the VM runs there', (delayS) =>
  withMovable(async (site) => {
    await ready(site);
    await order(site, { kind: 'switch' });
    await site.wait(delayS);
    await pause(site);
    expect(runsOn(site)).toEqual(['n2']);
  }),
);

it.each([0, 3])('a pause that comes %i s after "Go back" waits until the VM runs on ESXi', (delayS) =>
  withMovable(async (site) => {
    await moved(site);
    await order(site, { kind: 'go-back' });
    await site.wait(delayS);
    await pause(site);
    expect(runsOn(site)).toEqual(['e1']);
  }),
);

it('a pause does not wait for a move that waits for the admin', () =>
  withMovable(async (site) => {
    await ready(site);
    await pause(site);
    expect((await site.problems()).map(({ id }) => id)).toContain('ha-paused');
  }));

it('a pause waits until a VM that runs from its restore point has its own disks', () =>
  withWeb({}, async (site) => {
    const pointsInUse = () => disksFromPoints(site.cluster.host('n3').domains.get(uuid).spec.disks);
    expectDone(await restore(site, 'n3', 'at-once'));
    expect(pointsInUse()).toHaveLength(1);
    await pause(site);
    expect([pointsInUse(), site.runsOn('web')]).toEqual([[], ['n3']]);
  }));

// The pause looks for the absent host for 13 s, and a boot takes 7 s, so the host joins at each of its steps.
it.each([0, 2, 4, 5, 5.5, 6, 6.1])(
  'a pause takes in a host that is switched on %d s after its start',
  (delayS) =>
    withSite('three without shared storage', async (site) => {
      site.cluster.kill('n3');
      await site.wait(60);
      site.events.length = 0;
      const powerOn = site
        .host()
        .clock.sleep(delayS * 1000)
        .then(() => site.cluster.powerOn('n3'));
      await pause(site);
      await site.outcome(powerOn);
      await site.wait(60);
      await site.order('n1', 'ha.resume', {});
      await site.wait(120);
      expect([harm(site), await errors(site)]).toEqual([[], []]);
    }),
);
