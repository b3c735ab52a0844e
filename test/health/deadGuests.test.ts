import { PNG } from 'pngjs';
import { expect, it } from 'vitest';
import { initialPolicy, type Policy, type VmRule } from '../../src/contract/cluster/policy.ts';
import type { GuestWatch } from '../../src/contract/vm/guestWatch.ts';
import { resetGuest, silenceGuest } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { verdictOf } from '../../src/host/api/monitoring/pluginOutput.ts';
import { readJournal } from '../../src/host/cluster/history/journal.ts';
import { setNotifications } from '../../src/host/cluster/notify/settings.ts';
import { readPolicy } from '../../src/host/cluster/policy/policy.ts';

const onKvm = (names: string[], test: (site: VmwareSite) => Promise<void>): Promise<void> => {
  const vms = names.map((name) => ({ name, host: 'n1', agent: name === 'plain' ? null : 5 }));
  return VmwareSite.run({ linux: { vms }, hosts: [], vms: [] }, async (site) => {
    await site.wait(70);
    await test(site);
  });
};

const errors = async (site: VmwareSite): Promise<string[]> =>
  (await site.health('n2')).problems.flatMap(({ id, severity, subject }) =>
    severity === 'error' ? `${id} ${subject}` : [],
  );

const startsOf = (site: VmwareSite, vm: string): number => site.cluster.guests.named(vm).runs.length;

async function setRules(
  site: VmwareSite,
  rules: Record<string, VmRule>,
  failover: Partial<Policy['failover']> = {},
): Promise<void> {
  const vms = Object.fromEntries(Object.entries(rules).map(([name, rule]) => [uuidOf(name), rule]));
  const policy = {
    ...initialPolicy,
    rules: { vms, groups: [] },
    failover: { ...initialPolicy.failover, ...failover },
  };
  await site.order('n1', 'policy.set', { policy, editedBy: 'admin', knowsHungRules: true });
}

it('reports a hung guest within three minutes, once, with a picture, and leaves it alone', () =>
  onKvm(['db', 'web'], async (site) => {
    silenceGuest(site.cluster, 'db', 'hung');
    await site.wait(170);
    expect(await errors(site)).toEqual(['guest-hung db']);
    expect(verdictOf(await site.health('n3')).state).toBe('CRITICAL');
    const { png } = await site.order('n1', 'vm.lastScreen', { uuid: uuidOf('db') });
    expect(PNG.sync.read(Buffer.from(png, 'base64')).width).toBe(640);

    resetGuest(site.cluster, 'db');
    resetGuest(site.cluster, 'db');
    await site.wait(30);
    expect(await errors(site)).toEqual([]);
    expect(startsOf(site, 'db')).toBe(1);
    expect(site.mails.filter((mail) => mail.includes('guest'))).toEqual([
      expect.stringContaining('The guest of db hangs'),
      expect.stringContaining('The guest of db works again'),
    ]);
    const { events } = await site.outcome(readJournal(site.host('n2')));
    expect(events.filter(({ kind }) => kind.startsWith('guest-'))).toMatchObject([
      { text: 'db was reset by its watchdog on n1.' },
      { text: 'The guest of db hangs.', until: expect.any(Number) },
    ]);
  }));

it('restarts a hung guest by its rule, until the limit for crashes is reached', () =>
  onKvm(['db', 'kept'], async (site) => {
    const rules = {
      db: { whenHung: 'restart' },
      kept: { whenHung: 'restart', restart: 'leave-down' },
    } as const;
    await setRules(site, rules, { restartsPerHour: 1 });
    for (const vm of ['db', 'kept']) silenceGuest(site.cluster, vm, 'hung');
    await site.wait(240);
    expect([startsOf(site, 'db'), site.runsOn('db').length]).toEqual([2, 1]);
    expect(site.letters.find(({ subject }) => subject.includes('db hangs'))?.text).toContain('By its rule');
    expect(await errors(site)).toEqual(['guest-hung kept']);

    silenceGuest(site.cluster, 'db', 'hung');
    await site.wait(200);
    expect([startsOf(site, 'db'), site.runsOn('db')]).toEqual([2, []]);
    expect(await errors(site)).toContain('vm-ends-again db');
    // Nobody would start it again, so it is not ended.
    expect([startsOf(site, 'kept'), site.runsOn('kept')]).toEqual([1, ['n1']]);
  }));

/** Each of these silences the guest of db for five minutes or more, and gives what its page says meanwhile. */
const excuses: Record<string, [GuestWatch['state'], (site: VmwareSite) => Promise<unknown>]> = {
  'a pause': [
    'paused',
    async (site) => {
      await site.order('n1', 'vm.power', { uuids: [uuidOf('db')], action: 'pause' });
      silenceGuest(site.cluster, 'db', 'hung');
    },
  ],
  'a migration': [
    'moving',
    async (site) => {
      site.cluster.options.timing.migrationStepMs = 100_000;
      site.call('n1', 'vm.migrate', { uuid: uuidOf('db'), to: 'n2' }).catch(() => undefined);
      silenceGuest(site.cluster, 'db', 'hung');
    },
  ],
  'a backup': [
    'backed-up',
    async (site) => {
      site.cluster.options.timing.diskCopyMs = 600_000;
      const work = { folder: repository, vm: uuidOf('db'), limit: 0 };
      site
        .host()
        .backupWork.do('back-up', work)
        .catch(() => undefined);
      silenceGuest(site.cluster, 'db', 'hung');
    },
  ],
  'stalled storage': ['storage', async (site) => silenceGuest(site.cluster, 'db', 'storage')],
  'an update of Windows': ['watched', async (site) => silenceGuest(site.cluster, 'db', 'update')],
};

const watchOf = async (site: VmwareSite, host = 'n1'): Promise<GuestWatch | undefined> =>
  (await site.order(host, 'status', {})).sections.vms?.vms[0]?.guest;

it.each(Object.entries(excuses))('raises no alarm for %s', (_, [state, begin]) =>
  onKvm(['db'], async (site) => {
    await setRules(site, { db: { whenHung: 'restart' } });
    await begin(site);
    await site.wait(300);
    expect(await watchOf(site)).toEqual({ state });
    expect(site.mails.filter((mail) => mail.includes('guest'))).toEqual([]);
    expect([startsOf(site, 'db'), site.runsOn('db')]).toEqual([1, ['n1']]);
  }),
);

it('says that a guest without an agent is not watched', () =>
  onKvm(['plain'], async (site) => {
    silenceGuest(site.cluster, 'plain', 'hung');
    await site.wait(200);
    expect(await watchOf(site)).toEqual({ state: 'no-agent' });
  }));

it('reports a hung guest again on the host to which it was migrated', () =>
  onKvm(['db'], async (site) => {
    silenceGuest(site.cluster, 'db', 'hung');
    await site.order('n1', 'vm.migrate', { uuid: uuidOf('db'), to: 'n2' });
    await site.wait(170);
    expect(await watchOf(site, 'n2')).toMatchObject({ dead: { why: 'hung' } });
  }));

it('leaves a hung guest alone while high availability is paused, and restarts it afterwards', () =>
  onKvm(['db'], async (site) => {
    await setRules(site, { db: { whenHung: 'restart' } });
    await site.order('n1', 'ha.pause', { minutes: 60, without: [] });
    silenceGuest(site.cluster, 'db', 'hung');
    await site.wait(200);
    expect(site.runsOn('db')).toEqual(['n1']);
    expect(await watchOf(site)).toMatchObject({ notRestarted: 'High availability is paused.' });
    await site.order('n1', 'ha.resume', { without: [] });
    await site.wait(90);
    expect([startsOf(site, 'db'), site.runsOn('db').length]).toEqual([2, 1]);
  }));

it.each<[string, (site: VmwareSite, isBroken: boolean) => unknown]>([
  ['a guest hangs', (site, isBroken) => silenceGuest(site.cluster, 'db', isBroken ? 'hung' : undefined)],
  [
    'an uplink has no carrier',
    (site, lacksCarrier) => Object.assign(site.cluster.host('n1'), { lacksCarrier }),
  ],
])('withholds the ping while %s', (_, set) =>
  onKvm(['db'], async (site) => {
    const channels = { email: null, webhook: null, ping: { url: 'https://monitor.example.net/x' } };
    await site.outcome(setNotifications(site.host(), channels, { revision: 1, by: 'admin' }));
    const pingsAfter = async (isBroken: boolean, seconds: number): Promise<boolean> => {
      set(site, isBroken);
      await site.wait(seconds);
      const before = site.events.length;
      await site.wait(125);
      return site.events.slice(before).some(({ text }) => text.startsWith('ping at'));
    };
    expect([await pingsAfter(true, 170), await pingsAfter(false, 65)]).toEqual([false, true]);
  }),
);

it('keeps the rule through an edit by an older console, and lets a newer one remove it', () =>
  onKvm(['db'], async (site) => {
    await setRules(site, { db: { whenHung: 'restart' } });
    const rulesAfter = async (revision: number, more: { knowsHungRules?: true }) => {
      await site.order('n1', 'policy.set', {
        policy: { ...initialPolicy, revision },
        editedBy: 'admin',
        ...more,
      });
      return (await site.outcome(readPolicy(site.host())))?.policy.rules.vms;
    };
    expect(await rulesAfter(1, {})).toEqual({ [uuidOf('db')]: { whenHung: 'restart' } });
    expect(await rulesAfter(2, { knowsHungRules: true })).toEqual({});
  }));

it('reports an uplink without a carrier but no flap, and sends no VM to that host', () =>
  VmwareSite.run(
    {
      linux: {
        vms: [
          { name: 'db', host: 'n1' },
          { name: 'web', host: 'n3' },
        ],
      },
      hosts: [],
      vms: [],
    },
    async (site) => {
      const n1 = site.cluster.host('n1');
      await site.wait(120);
      for (const lacksCarrier of [true, false]) {
        n1.lacksCarrier = lacksCarrier;
        await site.wait(30);
      }
      expect(site.mails.filter((mail) => mail.includes('uplink'))).toEqual([]);

      n1.lacksCarrier = true;
      await site.wait(65);
      expect((await site.health('n2')).problems.find(({ id }) => id === 'uplink-no-carrier')).toMatchObject({
        severity: 'error',
        host: 'n1',
        cutOff: [{ name: 'db' }],
      });
      expect(site.mails).toContainEqual(expect.stringContaining('bridge vmbr0 on n1 has no carrier'));

      await site.order('n1', 'vm.migrate', { uuid: uuidOf('db'), to: 'n2' });
      const refusalsOfN1 = async () =>
        (await site.order('n2', 'vm.targets', { uuids: [uuidOf('db')] })).targets.find(
          ({ host }) => host === 'n1',
        )?.refused;
      expect(await refusalsOfN1()).toMatchObject([{ reason: expect.stringContaining('no carrier') }]);
      // The empty n1 would be the first choice.
      site.cluster.kill('n3');
      await site.wait(120);
      expect(site.runsOn('web')).toEqual(['n2']);

      n1.lacksCarrier = false;
      await site.wait(65);
      expect(await refusalsOfN1()).toEqual([]);
    },
  ));

it('reports a guest on ESXi whose Tools have lost their heartbeat for two minutes', () =>
  VmwareSite.run({ vms: [{ name: 'erp', host: 'e1' }] }, async (site) => {
    const [vm] = site.esxi.hosts.get('e1')?.vms.values() ?? [];
    const hungAfter = async (hangs: boolean, seconds: number): Promise<boolean> => {
      Object.assign(vm?.run ?? {}, { hangs });
      // The host keeps what it has last shown.
      for (const part of [vm, vm?.host]) Object.assign(part ?? {}, { shown: undefined });
      await site.wait(seconds);
      return (await errors(site)).includes('vmware-vm-hung erp');
    };
    expect([await hungAfter(true, 90), await hungAfter(false, 10), await hungAfter(true, 90)]).not.toContain(
      true,
    );
    expect(await hungAfter(true, 50)).toBe(true);
    expect(site.mails).toContainEqual(expect.stringContaining('The guest of erp hangs'));
    expect(await hungAfter(false, 20)).toBe(false);
  }));

it('reports the second hang of a guest as soon as the first', () =>
  onKvm(['db'], async (site) => {
    for (const why of ['hung', undefined, 'hung'] as const) {
      silenceGuest(site.cluster, 'db', why);
      await site.wait(170);
      expect(await errors(site)).toEqual(why === undefined ? [] : ['guest-hung db']);
    }
  }));
