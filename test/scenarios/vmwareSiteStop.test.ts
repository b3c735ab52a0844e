import { expect, it } from 'vitest';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { partition } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { opposite, unsureOfBehaviour } from '../../src/embedded/esxi/unsure.ts';
import { VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { vmwareSettings } from '../../src/host/cluster/vmware-access/settings.ts';
import { errors, happened, kinds, problemIds } from './run/routineSite.ts';

const single = { single: true, hosts: ['n1'] };
const esxiHosts = ['e1', 'e2'];
const tiers = [['db'], ['app'], []].map((vms, index) => ({
  name: `Tier ${index}`,
  vms: vms.map((name) => uuidOf(name)),
  readiness: { kind: 'started' },
}));
const atHome = { db: 'e1', web: 'e2', spare: '' };

/** db on e1 is in the first tier, app on KVM in the second, and web on e2 in the last. spare is off. */
const withSite = ({ linux = {}, switches = {}, db = {}, vms = [] }, test) =>
  VmwareSite.run(
    {
      linux: {
        ...linux,
        vms: linux.sharesNothing ? [] : [{ name: 'app', host: linux.single ? 'n1' : 'n2' }],
      },
      diskBytes: 2 ** 20,
      datastores: [{ name: 'shared' }, ...esxiHosts.map((name) => ({ name, hosts: [name] }))],
      vms: [
        { name: 'db', host: 'e1', ...db },
        { name: 'web', host: 'e2' },
        { name: 'spare', host: 'e1', running: false },
        ...vms,
      ],
      timing: { guestShutdownMs: 10_000 },
    },
    async (site) => {
      Object.assign(site.esxi.switches, switches);
      const boards = Object.fromEntries(esxiHosts.map((name) => [name, site.esxi.boardOf(name)]));
      await site.order('n1', 'vmware.protect', { hosts: esxiHosts, boards });
      await site.order('n1', 'policy.set', { policy: { ...initialPolicy, tiers }, editedBy: 'ann' });
      await site.wait(20);
      site.events.length = 0;
      site.mails.length = 0;
      await test(site).catch((error) => {
        console.log(site.events.map(({ at, host, text }) => `${at / 1000} ${host} ${text}`).join('\n'));
        throw error;
      });
      expect([happened(site, /is reset/), site.esxi.record.twoWriters]).toEqual([[], []]);
    },
  );

const places = (site) =>
  Object.fromEntries(Object.keys(atHome).map((name) => [name, site.runsOn(name).join()]));
const stillOn = (site) => [
  ...site.members.filter((name) => site.cluster.host(name).boot !== undefined),
  ...esxiHosts.filter((name) => site.esxi.host(name).power !== 'off'),
];
const ends = (site) => happened(site, /^\w+ (has shut down|is off|is powered off)$/);
const secondsOf = (site, text) => site.events.find((event) => event.text === text).at / 1000;
const history = async (site, host = 'n1') => (await site.order(host, 'status', {})).sections.history;

async function stop(site, { withinS = 300, waitS = 120 } = {}) {
  await site.order('n1', 'site.stop', { withinS });
  await site.wait(waitS);
}

async function powerReturns(site, hosts = [...site.members, ...esxiHosts], waitS = 150) {
  for (const name of hosts)
    if (esxiHosts.includes(name)) site.esxi.powerOn(name, 90_000);
    else site.cluster.powerOn(name);
  await site.wait(waitS);
}

it.each([
  ['a cluster', {}],
  ['a cluster, if ESXi behaves otherwise', { switches: opposite(unsureOfBehaviour) }],
  ['a single host', { linux: single }],
])(
  'VMs on ESXi stop in the tiers of those on KVM, and start again at home in their order: %s',
  (_what, options) =>
    withSite(options, async (site) => {
      await stop(site);
      expect(ends(site).map((text) => text.slice(3))).toEqual([
        'web has shut down',
        'app is off',
        'db has shut down',
      ]);
      expect(secondsOf(site, 'db has shut down') - secondsOf(site, 'app is off')).toBeGreaterThanOrEqual(10);
      expect([
        stillOn(site),
        happened(site, /^shuts down$/).filter((text) => text[0] === 'e'),
        site.mails,
      ]).toEqual([[], ['e1 shuts down', 'e2 shuts down'], []]);
      await powerReturns(site);
      expect([places(site), await errors(site)]).toEqual([atHome, []]);
      expect(happened(site, /^(db|web) runs/)).toEqual(['e1 db runs', 'e2 web runs']);
      const { failovers, events } = await history(site);
      expect(failovers.filter(({ kind }) => kind === 'failover')).toEqual([]);
      expect(events.filter(({ text }) => text.includes('may not have'))).toEqual([]);
    }),
);

it('a plain poweroff of the Linux hosts leaves VMware alone', () =>
  withSite({}, async (site) => {
    for (const name of site.members) void site.cluster.shutDown(name);
    await site.wait(90);
    expect([stillOn(site), places(site)]).toEqual([esxiHosts, atHome]);
  }));

it('a late host is waited for, its VMs then fail over, and its board cuts no power', () =>
  withSite({}, async (site) => {
    await stop(site);
    await powerReturns(site, [...site.members, 'e2']);
    site.esxi.powerOn('e1', 700_000);
    await site.wait(400);
    expect([places(site), await errors(site)]).toEqual([
      { ...atHome, db: '' },
      ['error vmware-waits-for-site'],
    ]);
    await site.wait(330);
    expect([places(site), stillOn(site)]).toEqual([{ ...atHome, db: 'e2' }, [...site.members, ...esxiHosts]]);
  }));

it.each([
  ['e2', {}],
  ['n2', { linux: kinds.witness }],
  ['e2', { linux: single }],
])(
  'a replica on %s gets its last pass, and starts hours later once its host is confirmed off: %j',
  (peer, options) =>
    withSite({ ...options, db: { datastore: 'e1' } }, async (site) => {
      const wish = {
        name: 'db',
        intervalS: 300,
        mostLossS: 900,
        peer,
        folder: peer === 'n2' ? vmFolder : undefined,
      };
      await site.order('n1', 'replica.set', { vms: {}, vmware: { [uuidOf('db')]: wish } });
      await site.wait(60);
      site.write('db');
      await stop(site, { waitS: 7200 });
      expect(site.esxi.state('e1').vms.flatMap(({ snapshots }) => snapshots)).toEqual([]);
      await powerReturns(site, [...site.members, 'e2']);
      await site.order('n1', 'vmware.confirmOff', { target: 'e1' });
      await site.wait(90);
      const running = site.copies('db').flatMap(({ runsOn, data }) => runsOn.map((host) => [host, data]));
      expect(running).toEqual([[peer, [1]]]);
    }),
);

it('a replica whose keeper dies in the stop says what it has lost', () =>
  withSite({ db: { datastore: 'e1' } }, async (site) => {
    const wish = { name: 'db', intervalS: 300, mostLossS: 900 };
    await site.order('n1', 'replica.set', { vms: {}, vmware: { [uuidOf('db')]: wish } });
    await site.wait(60);
    const writtenAt = site.clock.elapsed() / 1000;
    await site.wait(100);
    await stop(site, { waitS: 5 });
    site.cluster.kill('n1');
    await site.wait(7200);
    const unsentS = secondsOf(site, 'db has shut down') - writtenAt;
    await powerReturns(site, [...site.members, 'e2']);
    await site.order('n1', 'vmware.confirmOff', { target: 'e1' });
    await site.wait(90);
    const [, lost] = /has lost up to (\d+) min/.exec(site.letters.map(({ text }) => text).join()) ?? [];
    expect([site.runsOn('db'), 60 * Number(lost) >= unsentS]).toEqual([['e2'], true]);
  }));

it('another keeper starts the VMs, and a host that returns later starts none that an admin has shut down', () =>
  withSite({}, async (site) => {
    await stop(site);
    expect(stillOn(site)).toEqual([]);
    await powerReturns(site, ['n2', 'n3', ...esxiHosts], 240);
    expect(places(site)).toEqual(atHome);
    site.esxi.shutDownVm('web');
    await site.wait(20);
    await powerReturns(site, ['n1']);
    expect([places(site), (await site.section('n1')).keeper]).toEqual([
      { ...atHome, web: '' },
      expect.anything(),
    ]);
  }));

it('the VMs start although the power fails again before a keeper has run', () =>
  withSite({}, async (site) => {
    await stop(site);
    await powerReturns(site, ['n1', ...esxiHosts], 100);
    await stop(site);
    expect(stillOn(site)).toEqual([]);
    await powerReturns(site);
    expect(places(site)).toEqual(atHome);
    await stop(site);
    await powerReturns(site);
    expect(places(site)).toEqual(atHome);
  }));

it.each([
  ['the host that acts dies', (site) => site.cluster.kill('n1')],
  ['its agent is killed', (site) => site.cluster.agents.kill(site.cluster.host('n1').boot)],
  ['it loses its way to e1', (site) => site.esxi.set('e1', { hiddenFrom: ['n1'] })],
  ['it is cut off', (site) => partition(site.cluster, ['n1'])],
  ['the order comes again', (site) => void site.call('n3', 'site.stop', { withinS: 300 })],
])('a stop ends cleanly although %s', (_what, happen) =>
  withSite({}, async (site) => {
    await stop(site, { waitS: 16 });
    happen(site);
    await site.wait(150);
    expect([stillOn(site), ends(site)]).toEqual([
      [],
      ['e2 web has shut down', 'n2 app is off', 'e1 db has shut down'],
    ]);
    site.cluster.network.mend();
    site.esxi.set('e1', { hiddenFrom: [] });
    await powerReturns(site);
    expect(places(site)).toEqual(atHome);
  }),
);

it.each([
  ['hangs', (site) => site.esxi.set('e2', { hostdHangs: true })],
  ['has just died', (site) => site.esxi.cutPower('e2')],
])('an ESXi host that %s delays neither the other guests nor the deadline', (_what, happen) =>
  withSite({}, async (site) => {
    happen(site);
    await stop(site, { withinS: 120, waitS: 32 });
    expect(ends(site)).toEqual(['n2 app is off', 'e1 db has shut down']);
    await site.wait(89);
    expect(stillOn(site)).toEqual([]);
    await powerReturns(site);
    expect(places(site)).toEqual(atHome);
  }),
);

it.each([
  ['a cluster', {}],
  ['a single host', single],
])('the VMs on ESXi shut down although libvirt does not answer: %s', (_what, linux) =>
  withSite({ linux }, async (site) => {
    site.cluster.host('n1').hypervisorAnswers = false;
    await stop(site, { waitS: 280 });
    const onEsxi = ends(site).filter((text) => text.startsWith('e'));
    expect([onEsxi, stillOn(site)]).toEqual([['e2 web has shut down', 'e1 db has shut down'], []]);
  }),
);

it('a host that answers late still has its VMs shut down', () =>
  withSite({}, async (site) => {
    site.esxi.set('e2', { hostdHangs: true });
    await stop(site, { waitS: 50 });
    site.esxi.set('e2', { hostdHangs: false });
    await site.wait(60);
    expect([stillOn(site), ends(site).at(-1)]).toEqual([[], 'e2 web has shut down']);
  }));

it.each([
  ['has no Tools', { vms: [{ name: 'old', host: 'e2', tools: false }] }, 10_000, 'old'],
  ['is too slow', {}, 900_000, 'web'],
])('a guest that %s is powered off last, and starts again', (_what, options, guestShutdownMs, name) =>
  withSite(options, async (site) => {
    Object.assign(site.esxi.timing, { guestShutdownMs });
    await stop(site, { withinS: 150, waitS: 151 });
    expect([stillOn(site), ends(site).slice(-2)]).toEqual([
      [],
      expect.arrayContaining([`e2 ${name} is powered off`]),
    ]);
    await powerReturns(site);
    expect([places(site), site.runsOn(name)]).toEqual([atHome, ['e2']]);
    expect((await history(site)).events.flatMap(({ details = [] }) => details).join()).toContain(name);
  }),
);

it('a VM that the Linux hosts need, or that is one of them, runs until they are off', () =>
  withSite({ vms: ['nas', 'inner'].map((name) => ({ name, host: 'e2', autostart: true })) }, async (site) => {
    site.cluster.host('n3').dmiUuid = uuidOf('inner');
    const keep = (all) => ({ ...all, keptAutostart: [uuidOf('nas')] });
    await site.outcome(vmwareSettings.change(site.host().engine, keep));
    await site.order('n1', 'site.stop', { withinS: 300 });
    await site.wait(120, () => stillOn(site).every((name) => esxiHosts.includes(name)));
    expect([site.runsOn('nas'), site.runsOn('inner'), site.runsOn('db')]).toEqual([['e2'], ['e2'], []]);
    await site.wait(60);
    expect([stillOn(site), ends(site).slice(-2)]).toEqual([
      [],
      ['e2 nas has shut down', 'e2 inner has shut down'],
    ]);
  }));

it('a machine with Workstation keeps its power, and its VMs start again all the same', () =>
  withSite({}, async (site) => {
    const asWorkstation = (all) => ({
      ...all,
      hosts: all.hosts.map((each) =>
        each.name === 'e2' ? { ...each, workstation: { user: 'ann', folders: ['/vms'] } } : each,
      ),
    });
    await site.outcome(vmwareSettings.change(site.host().engine, asWorkstation));
    await stop(site);
    expect([stillOn(site), site.runsOn('web')]).toEqual([['e2'], []]);
    await powerReturns(site);
    expect(places(site)).toEqual(atHome);
  }));

it('a stop during a pause starts again what ran then, not what the last keeper saw', () =>
  withSite({}, async (site) => {
    await site.order('n1', 'ha.pause', { minutes: 30 });
    site.esxi.shutDownVm('web');
    site.esxi.startVm('spare');
    await site.wait(60);
    await stop(site);
    expect(stillOn(site)).toEqual([]);
    await powerReturns(site);
    expect(places(site)).toEqual({ db: 'e1', web: '', spare: 'e1' });
  }));

it('a pause raises no false alarm, and the next keeper draws the right conclusions', () =>
  withSite({}, async (site) => {
    await site.order('n1', 'ha.pause', { minutes: 30 });
    site.esxi.shutDownVm('web');
    site.esxi.cutPower('e1');
    await site.wait(400);
    const shown = (await problemIds(site)).filter((id) => id.includes('vmware'));
    expect([shown, await errors(site), site.mails.filter((text) => /VMware/.test(text))]).toEqual([
      ['warning ha-pause-vmware-unwatched'],
      [],
      [],
    ]);
    expect(places(site)).toEqual({ db: '', web: '', spare: '' });
    await site.order('n1', 'ha.resume', {});
    await site.wait(120);
    expect(places(site)).toEqual({ db: 'e2', web: '', spare: '' });
    expect(site.mails.filter((text) => /Nobody/.test(text))).toEqual([]);
  }));

it('a keeper that still runs in a pause begins no failover, and restarts nothing', () =>
  withSite({}, async (site) => {
    const [host, patience] = [site.host(), { timeoutMs: 5000 }];
    await site.outcome(
      host.peers.call('n1', 'pause.begin', { reason: 'admin', minutes: 30, without: [] }, patience),
    );
    site.esxi.crashVm('web');
    site.esxi.cutPower('e1');
    await site.wait(120);
    expect(places(site)).toEqual({ db: '', web: '', spare: '' });
    await site.outcome(host.peers.call('n1', 'pause.step', { step: 'end' }, patience));
    await site.wait(60);
    expect(places(site)).toEqual({ db: 'e2', web: 'e2', spare: '' });
  }));
