import { describe, expect, test } from 'vitest';
import {
  diskOf,
  healNetwork,
  overwrite,
  partition,
  setStartFault,
  startVm,
} from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { setNotifications } from '../../src/host/cluster/notify/settings.ts';
import { runRecordFile } from '../../src/host/cluster/quorum-disk/runRecord.ts';
import { raiseAlarm } from '../../src/host/failover/shared/alarm.ts';
import { boot, kill, power, restore, uuid, withWeb } from './run/web.ts';

const endsOfAlarms = (site: VmwareSite) =>
  site.mails.filter((subject) => /running again|is back|no more VMs/.test(subject));
/** Programs go by the kind of a notification, which only a webhook gets. */
async function withWebhook(site: VmwareSite) {
  const channels = { email: { to: ['admin@example.org'] }, webhook: { url: 'https://hooks.example.net/' } };
  await site.outcome(setNotifications(site.host(), channels, { revision: 1, by: 'admin' }));
  await site.wait(10);
}
const kindsOfEnds = (site: VmwareSite) =>
  site.events.flatMap(({ text }) => /^webhook .*: (vms-run-again|vms-left-off)$/.exec(text)?.[1] ?? []);
const leftOff = '[embedded] Minime has no more VMs of n3 to restart. It does not see web running.';

const wantedButDown = async (site: VmwareSite) =>
  (await site.health()).vms.flatMap(({ name, isWanted, isRunning }) => (isWanted && !isRunning ? name : []));

test('a VM that no failover can start is no longer wanted once it is left off', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    expect(await wantedButDown(site)).toEqual(['web']);
    await site.order('n1', 'vm.decide', { uuids: [uuid], what: 'leave-off' });
    await site.wait(15);
    expect(await wantedButDown(site)).toEqual([]);
    expect((await site.health()).problems.map(({ title }) => title).join()).not.toContain('is down');
  }));

describe('after web was reported as down', () => {
  const withWebDown = (work: (site: VmwareSite) => Promise<void>) =>
    withWeb({}, async (site) => {
      await withWebhook(site);
      for (const host of ['n1', 'n2']) setStartFault(site.cluster, 'web', host, { kind: 'fails' });
      await kill(site, 'n3');
      await work(site);
    });

  test('the admins hear that it runs again', () =>
    withWebDown(async (site) => {
      await boot(site, 'n3');
      expect(endsOfAlarms(site)).toEqual([expect.stringContaining('are running')]);
      expect(kindsOfEnds(site)).toEqual(['vms-run-again']);
    }));

  test('an admin who leaves it off gets no word that it runs', () =>
    withWebDown(async (site) => {
      await site.order('n1', 'vm.decide', { uuids: [uuid], what: 'leave-off' });
      await site.wait(90);
      expect([endsOfAlarms(site), kindsOfEnds(site)]).toEqual([[leftOff], ['vms-left-off']]);
    }));

  test('neither does one who restores it without a start', () =>
    withWebDown(async (site) => {
      await restore(site, 'n1', 'no');
      await boot(site, 'n3');
      expect([endsOfAlarms(site), kindsOfEnds(site)]).toEqual([[leftOff], ['vms-left-off']]);
    }));
});

describe('web is tied to its dead host, and db fails to start', () => {
  const withBothDown = (work: (site: VmwareSite) => Promise<void>) =>
    VmwareSite.run(
      {
        hosts: [],
        datastores: [],
        linux: {
          vms: [
            { name: 'web', host: 'n3', local: true },
            { name: 'db', host: 'n3' },
          ],
        },
      },
      async (site) => {
        for (const host of ['n1', 'n2']) setStartFault(site.cluster, 'db', host, { kind: 'fails' });
        await kill(site, 'n3');
        await work(site);
      },
    );
  async function letDbStart(site: VmwareSite) {
    for (const host of ['n1', 'n2']) setStartFault(site.cluster, 'db', host, undefined);
    await site.wait(150);
  }

  test('there is no all-clear when db starts late', () =>
    withBothDown(async (site) => {
      await letDbStart(site);
      expect([site.runsOn('db').length, endsOfAlarms(site)]).toEqual([1, [leftOff]]);
    }));

  /** An admin has started these VMs by hand on n3, which answers again, but is no member. */
  async function runWithoutEngine(site: VmwareSite, vms: string[]) {
    const { cluster } = site;
    partition(cluster, ['n3']);
    cluster.powerOn('n3');
    await site.wait(30);
    const { boot } = cluster.host('n3');
    await site.outcome(cluster.stopEngine(boot));
    for (const vm of vms) await site.outcome(startVm(cluster, vm, boot));
    await site.wait(10);
    healNetwork(cluster);
  }
  const lastEnd = (site: VmwareSite) =>
    site.letters.findLast(({ subject }) => subject === endsOfAlarms(site).at(-1));

  test('neither is called down if both run on their host without its engine', () =>
    withBothDown(async (site) => {
      await runWithoutEngine(site, ['web', 'db']);
      await letDbStart(site);
      expect(lastEnd(site).subject).toContain('are running again');
      expect(lastEnd(site).text).not.toContain('is down');
    }));

  test('web is no longer wanted once it is left off, even after further tries of db', () =>
    withBothDown(async (site) => {
      await site.order('n1', 'vm.decide', { uuids: [uuid], what: 'leave-off' });
      await site.wait(90);
      await letDbStart(site);
      expect(await wantedButDown(site)).toEqual([]);
    }));

  test('only db is called down if web runs there, and db is left off', () =>
    withBothDown(async (site) => {
      await runWithoutEngine(site, ['web']);
      await site.order('n1', 'vm.decide', { uuids: [uuidOf('db')], what: 'leave-off' });
      await site.wait(90);
      expect(lastEnd(site).subject).toContain('It does not see db running.');
      expect(lastEnd(site).text).not.toContain('web is down');
    }));
});

test.each([
  ['is removed', (site) => site.membership.remove('n3')],
  ['stays behind when the cluster shrinks', (site) => site.membership.shrink('n1')],
])('an earlier failover raises no error again if its host %s', (_what, leave) =>
  withWeb({ local: true }, async (site) => {
    const errors = async () =>
      (await site.health()).problems.flatMap(({ severity, title }) => (severity === 'error' ? title : []));
    await kill(site, 'n3');
    expect((await errors()).join()).toMatch(/n3 failed.* is down/);
    await boot(site, 'n3');
    await power(site, 'n3', 'shut-down');
    await site.wait(30);
    await site.outcome(leave(site));
    await site.wait(120);
    expect(await errors()).toEqual([]);
  }),
);

test('a host that is back says that its VMs run only if it can read its run record', () =>
  withWeb({}, async (site) => {
    await power(site, 'n3', 'shut-down');
    for (const isDamaged of [false, true]) {
      await kill(site, 'n3');
      // An alarm that names no VM leaves the run record as the only evidence.
      await site.outcome(raiseAlarm(site.host(), 'n3'));
      if (isDamaged)
        await overwrite(site.cluster, `${diskOf(site.cluster, 'n3').folder}/${runRecordFile}`, '{}');
      await boot(site, 'n3');
    }
    expect(endsOfAlarms(site)).toEqual([
      '[embedded] n3 is back, and its VMs are running.',
      '[embedded] n3 is back, but it is not known which of its VMs should run.',
    ]);
  }));

test('an admin who leaves a VM of a dead ESXi host off gets no word that it runs', () =>
  VmwareSite.run(
    {
      linux: {},
      datastores: [{ name: 'local', hosts: ['e1'] }],
      vms: [{ name: 'web', host: 'e1', datastore: 'local' }],
    },
    async (site) => {
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'], boards: {} });
      await withWebhook(site);
      await site.wait(5);
      site.esxi.cutPower('e1');
      await site.wait(60);
      await site.order('n1', 'vmware.decide', { uuids: [uuid], what: 'leave-off' });
      await site.wait(30);
      expect(endsOfAlarms(site)).toEqual([
        '[embedded] Minime has no more VMs of e1 to restart. It has not restarted web.',
      ]);
      expect(kindsOfEnds(site)).toEqual(['vms-left-off']);
    },
  ));

describe('on an ESXi host that is not protected', () => {
  const withSite = (autostart: boolean, work: (site: VmwareSite) => Promise<void>) =>
    VmwareSite.run(
      { linux: { hosts: ['n1'], single: true }, vms: [{ name: 'web', host: 'e1', autostart }] },
      work,
    );
  const aboutWeb = (site: VmwareSite) => site.mails.filter((subject) => subject.includes('web'));

  test('the mail about its silence names the VMs that ran there', () =>
    withSite(false, async (site) => {
      site.esxi.cutPower('e1');
      await site.wait(60);
      expect(site.letters.at(-1)?.text).toContain('These VMs ran there, and may be down: web.');
    }));

  test.each([
    [false, ['[embedded] web stopped on e1 without a clean shutdown.']],
    [true, []],
  ])('a VM that a short power cut leaves off is reported once (autostart: %s)', (autostart, mails) =>
    withSite(autostart, async (site) => {
      site.esxi.cutPower('e1');
      site.esxi.powerOn('e1', 10_000);
      await site.wait(700);
      expect(aboutWeb(site)).toEqual(mails);
    }),
  );

  test('a crash is reported, and a shutdown is not', () =>
    withSite(false, async (site) => {
      await site.wait(120);
      site.esxi.shutDownVm('web');
      await site.wait(60);
      expect(aboutWeb(site)).toEqual([]);
      site.esxi.startVm('web', 'e1');
      await site.wait(30);
      site.esxi.crashVm('web', 'e1');
      await site.wait(60);
      expect(aboutWeb(site)).toHaveLength(1);
    }));
});
