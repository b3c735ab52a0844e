import { expect, it } from 'vitest';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { partition } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { allKinds, atHome, errors, happened, harm, places, setWitness, withSite } from './run/routineSite.ts';

const stop = (site, host = 'n1', withinS = 300) => site.order(host, 'site.stop', { withinS });
const stillOn = (site) => site.members.filter((name) => site.cluster.host(name).boot !== undefined);
const starts = (site) => happened(site, / runs$|arrives/);
const secondsOf = (site, text) => site.events.find((event) => event.text === text).at / 1000;

const setPolicy = (site, change) =>
  site.order('n1', 'policy.set', { policy: { ...initialPolicy, ...change }, editedBy: 'ann' });
const dbFirst = {
  tiers: [
    { name: 'Data', vms: [uuidOf('db')], readiness: { kind: 'started' } },
    { name: 'Rest', vms: [], readiness: { kind: 'started' } },
  ],
};

async function powerReturns(site, hosts = site.members, apartS = 0) {
  setWitness(site, true);
  for (const name of hosts) {
    site.cluster.powerOn(name);
    await site.wait(apartS);
  }
  await site.wait(120);
}

async function failovers(site) {
  const { history } = (await site.order('n1', 'status', {})).sections;
  return history.failovers.filter(({ kind }) => kind === 'failover');
}

it.each(allKinds)('the site stops by tiers across its hosts, and starts again at home: %s', (kind) =>
  withSite(
    kind,
    async (site) => {
      await setPolicy(site, dbFirst);
      await Promise.all(
        site.members.map((name) => site.call(name, 'site.stop', { withinS: 300 })).concat(site.wait(1)),
      );
      setWitness(site, false);
      await site.wait(120);
      expect([stillOn(site), harm(site), starts(site)]).toEqual([[], [], []]);
      expect(secondsOf(site, 'db is off') - secondsOf(site, 'web is off')).toBeGreaterThanOrEqual(30);
      await powerReturns(site, site.members.toReversed(), 150);
      expect([places(site), await errors(site), await failovers(site)]).toEqual([atHome, [], []]);
    },
    30_000,
  ),
);

it.each(['three without shared storage', 'three with shared storage'])(
  'the VMs of a host that never returns start elsewhere, with all their writes: %s',
  (kind) =>
    withSite(kind, async (site) => {
      site.write('web');
      await stop(site);
      await site.wait(3600);
      await powerReturns(site, ['n1', 'n3']);
      expect([places(site), await errors(site)]).toEqual([
        { db: 'n1', web: '' },
        expect.arrayContaining(['error failover-waits-for-site']),
      ]);
      await site.wait(600);
      expect(
        site
          .copies('web')
          .filter(({ runsOn }) => runsOn.length > 0)
          .map(({ data }) => data),
      ).toEqual([[1]]);
    }),
);

it.each(['witness', 'three with shared storage'])(
  'at the next power-on, the tiers hold across hosts: %s',
  (kind) =>
    withSite(kind, async (site) => {
      const [data, rest] = dbFirst.tiers;
      await setPolicy(site, { tiers: [{ ...data, readiness: { kind: 'delay', seconds: 40 } }, rest] });
      await stop(site);
      await site.wait(120);
      await powerReturns(site);
      expect(places(site)).toEqual(atHome);
      expect(secondsOf(site, 'start web') - secondsOf(site, 'db runs')).toBeGreaterThanOrEqual(40);
    }),
);

it('the admin need not wait for a host that stays off', () =>
  withSite('witness', async (site) => {
    site.write('web');
    await stop(site);
    await site.wait(3600);
    await powerReturns(site, ['n1']);
    await site.order('n1', 'fence.confirm', { target: 'n2' });
    await site.wait(60);
    expect(places(site)).toEqual({ db: 'n1', web: 'n1' });
  }));

it('what is left when the time is up is forced off, and still starts again', () =>
  withSite(
    'witness',
    async (site) => {
      await stop(site, 'n2', 60);
      await site.wait(61);
      expect([stillOn(site), harm(site)]).toEqual([[], []]);
      await powerReturns(site);
      expect(places(site)).toEqual(atHome);
      const { events } = (await site.order('n1', 'status', {})).sections.history;
      expect(events.flatMap(({ details = [] }) => details)).toContain('Forced off: web.');
    },
    900_000,
  ));

it.each([
  ['the network fails', (site) => site.members.forEach((name) => partition(site.cluster, [name]))],
  ['the host that gave the order dies', (site) => site.cluster.kill('n3')],
  ['an agent is killed', (site) => site.cluster.agents.kill(site.cluster.host('n2').boot)],
  ['an admin powers a host off too', (site) => void site.cluster.shutDown('n2')],
])('a stop ends cleanly although %s', (_what, happen) =>
  withSite(
    'three without shared storage',
    async (site) => {
      await stop(site, 'n3');
      await site.wait(10);
      happen(site);
      await site.wait(120);
      expect([stillOn(site), harm(site), starts(site)]).toEqual([[], [], []]);
      expect(happened(site, /(db|web) is off/)).toHaveLength(2);
      site.cluster.network.mend();
      await powerReturns(site);
      expect(places(site)).toEqual(atHome);
    },
    30_000,
  ),
);

it('a host without an agent stops with the site', () =>
  withSite('three with shared storage', async (site) => {
    site.cluster.agents.mask(site.cluster.host('n2').boot);
    await stop(site);
    await site.wait(300);
    expect([stillOn(site), harm(site), starts(site)]).toEqual([[], [], []]);
  }));

it("a stop during an admin's pause ends that pause, so that the VMs start at the next power-on", () =>
  withSite('witness', async (site) => {
    await site.order('n1', 'ha.pause', { minutes: 30 });
    await stop(site);
    await site.wait(120);
    await powerReturns(site);
    expect(places(site)).toEqual(atHome);
  }));

it('a stop during a pause is recorded as clean, so that a replica starts without a loss', () =>
  withSite('witness', async (site) => {
    await site.order('n1', 'ha.pause', { minutes: 30 });
    await stop(site);
    await site.wait(3600);
    await powerReturns(site, ['n1']);
    await site.order('n1', 'fence.confirm', { target: 'n2' });
    await site.wait(60);
    expect(places(site)).toEqual({ db: 'n1', web: 'n1' });
  }));

it('an engine that is held without a pause is started again', () =>
  withSite('witness', async (site) => {
    for (const name of site.members) {
      site.cluster.kill(name);
      site.cluster.host(name).engineHeld = 'lasting';
    }
    await powerReturns(site);
    expect(places(site)).toEqual(atHome);
  }));

it.each([0, 0.3, 0.8, 1.5, 4])(
  'the host that stays is not reset by two that shut down %f s apart',
  (apartS) =>
    withSite('three without shared storage', async (site) => {
      void site.cluster.shutDown('n3');
      await site.wait(apartS);
      void site.cluster.shutDown('n2');
      await site.wait(120);
      expect([stillOn(site), harm(site), places(site).db]).toEqual([['n1'], [], 'n1']);
    }),
);

it.each(allKinds.flatMap((kind) => ['restart-elsewhere', 'migrate'].map((policy) => [kind, policy])))(
  'a plain poweroff of all hosts together resets none, and records no failover: %s, %s',
  (kind, hostShutdown) =>
    withSite(
      kind,
      async (site) => {
        await setPolicy(site, { failover: { ...initialPolicy.failover, hostShutdown } });
        setWitness(site, false);
        for (const name of site.members) void site.cluster.shutDown(name);
        await site.wait(200);
        expect([stillOn(site), harm(site), starts(site)]).toEqual([[], [], []]);
        await powerReturns(site);
        expect([places(site), await failovers(site)]).toEqual([atHome, []]);
      },
      60_000,
    ),
);

it.each(allKinds.flatMap((kind) => [3, 25, 100].map((apartS) => [kind, apartS])))(
  'a plain poweroff of all hosts in turn resets none, and forgets no VM: %s, %i s apart',
  (kind, apartS) =>
    withSite(
      kind,
      async (site) => {
        for (const name of site.members) {
          void site.cluster.shutDown(name);
          await site.wait(apartS / 2);
          setWitness(site, false);
          await site.wait(apartS / 2);
        }
        await site.wait(400);
        expect([stillOn(site), harm(site)]).toEqual([[], []]);
        await powerReturns(site);
        expect([site.runsOn('db').length, site.runsOn('web').length]).toEqual([1, 1]);
      },
      20_000,
    ),
);

it.each([6, 10, 17, 20])(
  'a host that shuts down %i s into a failover leaves the VM able to start without it',
  (seconds) =>
    withSite('three without shared storage', async (site) => {
      void site.cluster.shutDown('n2');
      await site.wait(60, () => happened(site, /failover of n2 begins/).length > 0);
      await site.wait(seconds);
      for (const name of ['n1', 'n3']) {
        void site.cluster.shutDown(name);
        await site.wait(100);
      }
      await powerReturns(site, ['n2', 'n3']);
      expect([site.runsOn('web').length, harm(site).filter((text) => !text.startsWith('n1'))]).toEqual([
        1,
        [],
      ]);
    }),
);

it('the last host of three keeps its VM running when the second shuts down, and is protected again later', () =>
  withSite('three without shared storage', async (site) => {
    for (const name of ['n3', 'n2']) {
      void site.cluster.shutDown(name);
      await site.wait(120);
    }
    expect([harm(site), places(site).db, await errors(site)]).toEqual([
      [],
      'n1',
      expect.arrayContaining(['error not-quorate']),
    ]);
    await powerReturns(site, ['n2', 'n3']);
    expect([happened(site, /db (runs|is off)/), places(site)]).toEqual([[], atHome]);
    site.cluster.kill('n1');
    await site.wait(60);
    expect(places(site).db).toBe('n2');
  }));

it.each(['three without shared storage', 'three with shared storage', 'witness'])(
  'a member that cannot be called gets the order through the engine, and only for this boot: %s',
  (kind) =>
    withSite(kind, async (site) => {
      site.cluster.network.closePort('n2', ['n1', 'n3']);
      await stop(site, 'n1', 120);
      await site.wait(200);
      expect([stillOn(site), harm(site), site.mails.filter((mail) => /failed/.test(mail))]).toEqual([
        [],
        [],
        [],
      ]);
      site.cluster.network.openPort('n2');
      await powerReturns(site);
      expect([stillOn(site), places(site), await failovers(site)]).toEqual([site.members, atHome, []]);
      expect(site.cluster.engine.documents.all().join()).not.toContain('site-stop');
    }),
);

it('a member that can neither call nor be called stops too, and reports no failure', () =>
  withSite('three without shared storage', async (site) => {
    const { network } = site.cluster;
    network.closePort('n2', ['n1', 'n3']);
    for (const name of ['n1', 'n3']) network.closePort(name, ['n2']);
    await stop(site, 'n1', 120);
    await site.wait(200);
    expect([stillOn(site), harm(site), site.mails]).toEqual([[], [], []]);
    for (const name of site.members) network.openPort(name);
    await powerReturns(site);
    const { history } = (await site.order('n2', 'status', {})).sections;
    expect([places(site), JSON.stringify(history).includes('cannot tell')]).toEqual([atHome, false]);
  }));

it('the history names a member that gets the order in no way', () =>
  withSite('three with shared storage', async (site) => {
    site.cluster.network.closePort('n2', ['n1', 'n3']);
    site.cluster.agents.mask(site.cluster.host('n2').boot);
    await stop(site, 'n1', 120);
    await site.wait(20);
    const { history } = (await site.order('n1', 'status', {})).sections;
    expect(JSON.stringify(history)).toContain('cannot tell n2 that the site stops');
  }));

it.each([
  ['three without shared storage', 20],
  ['three with shared storage', 20],
  ['three with shared storage', 22],
])(
  'a host that joins while it is being fenced starts its VMs only after the reset: %s, %i s',
  (kind, lateS) =>
    withSite(kind, async (site) => {
      await stop(site);
      await site.wait(200);
      site.events.length = 0;
      for (const name of ['n1', 'n3']) site.cluster.powerOn(name);
      await site.wait(lateS);
      await powerReturns(site, ['n2']);
      expect(happened(site, /is reset|web runs$/)).toEqual(['n2 is reset', 'n2 web runs']);
      expect([places(site), await failovers(site)]).toEqual([atHome, []]);
    }),
);

it('if the battery dies during the stop, the VMs of a host that stays off wait for a confirmation', () =>
  withSite(
    'three without shared storage',
    async (site) => {
      await stop(site);
      await site.wait(10);
      for (const name of site.members) site.cluster.kill(name);
      await site.wait(60);
      await powerReturns(site, ['n1', 'n3']);
      const { problems } = await site.health('n1');
      const { cause, remedy } = problems.find(({ id }) => id === 'failover-fencing-unproved');
      expect(cause).not.toMatch(/poison|storage/);
      expect(remedy).toContain('confirm-off n2');
    },
    60_000,
  ));
