import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { Membership } from '../../src/embedded/testing/membership.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import * as store from '../../src/host/disk-copies/diskCopyStore.ts';
import * as fetching from '../../src/host/disk-copies/fetchCopies.ts';
import { boot, kill, power, uuid } from './run/web.ts';

// Virtual time does not wait for an import.
beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

const withHosts = (linux, play) =>
  VmwareSite.run(
    {
      hosts: [],
      datastores: [],
      linux: { ...linux, sharesNothing: true, vms: [{ name: 'web', host: 'n3', local: true }] },
    },
    play,
  );

async function expectSaved(site) {
  for (const host of ['n1', 'n3']) {
    const { quorumDisks } = site.host(host);
    expect(await site.outcome(quorumDisks.mounted())).toContainEqual(expect.objectContaining({ home: host }));
    await site.outcome(quorumDisks.publish(host));
  }
}

async function goOnAlone(site, host, other) {
  await boot(site, host);
  await site.order(host, 'fence.confirm', { target: other });
  await site.wait(60);
}

it.each([
  ['n1', 'n3'],
  ['n3', 'n1'],
])('definitions are saved again after %s and then %s have gone on alone', (first, second) =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await kill(site, second);
    await kill(site, first);
    await goOnAlone(site, first, second);
    await kill(site, first);
    await goOnAlone(site, second, first);
    await boot(site, first);
    await site.wait(120);
    await expectSaved(site);
  }),
);

it('a host that has tried in vain to take a disk over still stores it for a later holder', () =>
  withHosts({}, async (site) => {
    for (const host of site.members) site.cluster.kill(host);
    await boot(site, 'n1');
    await expect(site.outcome(site.host('n1').quorumDisks.mount('n3'))).rejects.toThrow('majority');
    await kill(site, 'n1');
    for (const host of ['n2', 'n3', 'n1']) await boot(site, host);
    await kill(site, 'n2');
    await site.wait(120);
    await expectSaved(site);
  }));

it.each([8, 10, 12])(
  'a VM that started while the partner was off fails over %i s after its power-on',
  (seconds) =>
    withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 900 } },
      });
      await site.wait(40);
      await power(site, 'n3', 'shut-down');
      await kill(site, 'n1');
      await power(site, 'n3', 'start');
      site.cluster.powerOn('n1');
      await site.wait(seconds);
      await kill(site, 'n3');
      expect(site.runsOn('web')).toEqual(['n1']);
    }),
);

it('a host that cannot fetch what it has missed does not fail over by an old record', () =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await power(site, 'n3', 'shut-down');
    await kill(site, 'n1');
    await power(site, 'n3', 'start');
    const fetch = vi.spyOn(fetching, 'fetchCopies').mockRejectedValue(new Error('no space left'));
    onTestFinished(() => fetch.mockRestore());
    await boot(site, 'n1');
    expect(
      site.letters.filter(({ subject }) => subject.includes('A failover of n3 would wait for you')),
    ).toMatchObject([{ text: expect.stringContaining('no space left') }]);
    await kill(site, 'n3');
    await site.wait(120);
    expect(site.mails.join()).toContain('No host can mount the quorum disk of n3');
  }));

async function meetWithBallotFromFuture(site) {
  await kill(site, 'n3');
  const ballot = { epoch: Math.floor(site.clock.now()) + 3_600_000, writer: crypto.randomUUID() };
  await site.outcome(fetching.copyOn(site.host('n1'), 'n1', 'n3', ballot));
  await kill(site, 'n1');
  await goOnAlone(site, 'n1', 'n3');
  await kill(site, 'n1');
  await goOnAlone(site, 'n3', 'n1');
  await boot(site, 'n1');
}

it('a holder keeps its own disk, although the other host has one with a ballot from the future', () =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await meetWithBallotFromFuture(site);
    await kill(site, 'n1');
    await expect(site.outcome(site.host('n3').quorumDisks.publish('n3'))).resolves.toBeUndefined();
  }));

it('the reboot that such a holder advises helps, and its VM runs again', () =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await meetWithBallotFromFuture(site);
    await expect(site.outcome(site.host('n3').quorumDisks.publish('n3'))).rejects.toMatchObject({
      info: { cause: expect.stringContaining('reboot') },
    });
    await kill(site, 'n3');
    await boot(site, 'n3');
    await expectSaved(site);
    expect(site.runsOn('web')).toEqual(['n3']);
  }));

it.each([
  ['n1', 'n3'],
  ['n3', 'n1'],
])('no host leaves while %s cannot store the disk of %s', (behind, home) =>
  withHosts({}, async (site) => {
    const { storeDiskCopy } = store;
    const full = vi.spyOn(store, 'storeDiskCopy').mockImplementation(async (host, sent) => {
      if ((await host.config()).nodeName === behind && sent.home === home) throw new Error('no space left');
      return await storeDiskCopy(host, sent);
    });
    onTestFinished(() => full.mockRestore());
    await power(site, 'n3', 'shut-down');
    await site.wait(30);
    const membership = new Membership(site.cluster);
    await expect(site.outcome(membership.remove('n2'))).rejects.toThrow('no space left');
    full.mockRestore();
    await site.outcome(membership.remove('n2'));
    const contentOn = async (host) =>
      (await site.outcome(fetching.copyOn(site.host(host), host, home))).content.files;
    expect(await contentOn(behind)).toEqual(await contentOn(home));
  }),
);
