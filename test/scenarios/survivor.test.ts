import { expect, it } from 'vitest';
import { healNetwork, partition } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { errors, happened, places, problemIds, setWitness, withSite } from './run/routineSite.ts';

const bothOn = (host) => ({ db: host, web: host });

async function lose(site, host) {
  site.cluster.kill(host);
  await site.wait(60);
}

/** The host still reaches the witness. */
function cutHeartbeat({ cluster }, host) {
  cluster.network.keepsGateway.add(host);
  partition(cluster, [host]);
}

async function boot(site, ...hosts) {
  for (const name of hosts) site.cluster.powerOn(name);
  await site.wait(120);
}

it.each([300, 305])(
  'the survivor of two goes on without the witness, and takes its partner back after %i s',
  (awayS) =>
    withSite('witness', async (site) => {
      await lose(site, 'n1');
      setWitness(site, false);
      await site.wait(awayS);
      expect([happened(site, /is reset/), places(site)]).toEqual([[], bothOn('n2')]);
      expect(await problemIds(site, 'n2')).toContain('error witness-lost');
      await boot(site, 'n1');
      expect([happened(site, /is reset/), places(site)]).toEqual([[], bothOn('n2')]);
      expect(site.cluster.engine.hasQuorum(site.cluster.host('n1').boot)).toBe(true);
    }),
);

it('a host that loses its partner while the witness is silent does not keep the vote', () =>
  withSite('witness', async (site) => {
    setWitness(site, false);
    await site.wait(30);
    await lose(site, 'n1');
    expect(happened(site, /is reset/)).toEqual(['n2 is reset']);
  }));

it('after a boot, the survivor waits for the witness, and then goes on without its partner', () =>
  withSite('witness', async (site) => {
    await lose(site, 'n1');
    await lose(site, 'n2');
    setWitness(site, false);
    await boot(site, 'n2');
    expect(places(site)).toEqual(bothOn(''));
    setWitness(site, true);
    await site.wait(120);
    expect(places(site)).toEqual(bothOn('n2'));
    await boot(site, 'n1');
    expect([places(site), await errors(site)]).toEqual([bothOn('n2'), []]);
  }));

it('the host that was fenced does not go on alone', () =>
  withSite('witness', async (site) => {
    await lose(site, 'n1');
    await lose(site, 'n2');
    await boot(site, 'n1');
    expect(places(site)).toEqual(bothOn(''));
  }));

it.each([
  ['its agent runs', () => undefined],
  ['it has no agent', (site) => site.cluster.agents.mask(site.cluster.host('n2').boot)],
])('a host is no survivor any more once its partner has returned, if %s', (_what, happen) =>
  withSite('witness', async (site) => {
    await lose(site, 'n1');
    happen(site);
    await boot(site, 'n1');
    site.cluster.kill('n1');
    await lose(site, 'n2');
    await boot(site, 'n2');
    expect(places(site)).toEqual(bothOn(''));
  }),
);

it('the partner that has returned can take over from the survivor', () =>
  withSite('witness', async (site) => {
    await lose(site, 'n1');
    await boot(site, 'n1');
    partition(site.cluster, ['n2']);
    await site.wait(60);
    expect([places(site), site.cluster.guests.doubleStarts]).toEqual([bothOn('n1'), []]);
  }));

it.each([
  ['n2', 'n3'],
  ['n3', 'n2'],
])('the last host of three goes on, and %s and %s start nothing old', (...others) =>
  withSite('three without shared storage', async (site) => {
    for (const name of site.members) site.cluster.kill(name);
    await boot(site, 'n1');
    expect(await site.order('n1', 'fence.confirm', { target: others[0] })).toEqual({
      stillMissing: [others[1]],
    });
    await site.wait(30);
    expect(places(site)).toEqual(bothOn(''));
    site.events.length = 0;
    await site.order('n1', 'fence.confirm', { target: others[1] });
    // On real hosts, only a fencing that comes after the quorum counts.
    expect(happened(site, /is fenced/).slice(1)).toEqual(
      ['n2', 'n3'].map((name) => `${name} is fenced: confirmed by hand`),
    );
    await site.wait(30);
    await site.order('n1', 'replica.start', { uuid: uuidOf('web'), acceptedS: 9999 });
    expect(places(site)).toEqual(bothOn('n1'));
    expect(await problemIds(site)).toContain('warning hosts-left-out');
    await boot(site, ...others);
    expect([places(site), site.cluster.guests.doubleStarts]).toEqual([bothOn('n1'), []]);
    expect(await problemIds(site)).not.toContain('warning hosts-left-out');
    await lose(site, 'n1');
    expect(Object.values(places(site)).join()).toMatch(/^n[23],n[23]$/);
  }),
);

it.each([
  ['n1', 'n2'],
  ['n2', 'n1'],
])('%s, which is back but cut off, does not take the vote when the witness restarts', (lost, survivor) =>
  withSite('witness', async (site) => {
    await lose(site, lost);
    cutHeartbeat(site, lost);
    await boot(site, lost);
    setWitness(site, false);
    await site.wait(30);
    setWitness(site, true);
    await site.wait(60);
    expect([happened(site, /is reset/), places(site)]).toEqual([[], bothOn(survivor)]);
    await expect(site.order(lost, 'fence.confirm', { target: survivor })).rejects.toThrow('is not off');
    healNetwork(site.cluster);
    await site.wait(120);
    expect(await errors(site, lost)).toEqual([]);
    await lose(site, survivor);
    expect(places(site)).toEqual(bothOn(lost));
  }),
);

it.each([
  ['the survivor', true],
  ['a host that has not taken over', false],
])('without its partner and the witness, %s goes on after a boot on the word of an admin', (_, hasSurvived) =>
  withSite('witness', async (site) => {
    site.cluster.kill('n1');
    if (hasSurvived) await site.wait(60);
    site.cluster.kill('n2');
    setWitness(site, false);
    await boot(site, 'n2');
    expect(places(site)).toEqual(bothOn(''));
    expect((await errors(site, 'n2')).includes('error witness-lost')).toBe(hasSurvived);
    await site.order('n2', 'fence.confirm', { target: 'n1' });
    await site.wait(30);
    if (!hasSurvived) await site.order('n2', 'replica.start', { uuid: uuidOf('db'), acceptedS: 9999 });
    expect(places(site)).toEqual(bothOn('n2'));
    expect(await problemIds(site, 'n2')).toContain('warning hosts-left-out');
    setWitness(site, true);
    await boot(site, 'n1');
    expect([await errors(site), site.cluster.guests.doubleStarts]).toEqual([[], []]);
    // The witness counts again, so a split leaves one side with quorum.
    site.events.length = 0;
    cutHeartbeat(site, 'n2');
    await site.wait(90);
    expect([new Set(happened(site, /is reset/)), places(site)]).toEqual([
      new Set(['n2 is reset']),
      bothOn('n1'),
    ]);
  }),
);

it('a survivor does not resume in silence while the witness is lost, since it would get no quorum', () =>
  withSite('witness', async (site) => {
    await lose(site, 'n1');
    await site.order('n2', 'ha.pause', { minutes: 30 });
    setWitness(site, false);
    await expect(site.order('n2', 'ha.resume', { without: ['n1'] })).rejects.toMatchObject({
      info: { cause: 'The witness gives n2 no vote.' },
    });
  }));
