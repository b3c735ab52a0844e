import { expect, it } from 'vitest';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import type { EsxiDescription } from '../../src/embedded/esxi/description.ts';
import { VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { setPolicy } from '../../src/host/cluster/policy/policy.ts';
import { chooseKvm, protect, rehearseEsxi } from '../../src/host/vmware/failover/admin.ts';

const linux = ['n1', 'n2', 'n3'];
const web = { name: 'web', host: 'e1' };

/** The VMs are on a local datastore of e1, which has a board, and may fail over to n2. Each Linux host has 16 GiB. */
const withSite = (
  vms: NonNullable<EsxiDescription['vms']>,
  test: (site: VmwareSite) => Promise<void>,
): Promise<void> =>
  VmwareSite.run({ datastores: [{ name: 'local', hosts: ['e1'] }], vms }, async (site) => {
    for (const { name } of vms) await site.backUp(name);
    await site.outcome(protect(site.host(), { hosts: ['e1'], boards: { e1: site.esxi.boardOf('e1') } }));
    const target = { to: 'n2', folder: vmFolder, repository: 'Main' };
    await site.outcome(chooseKvm(site.host(), { uuids: vms.map(({ name }) => uuidOf(name)), target }));
    await site.wait(10);
    await test(site);
  });

const runsOn = (site: VmwareSite, vm = 'web'): string[] => [
  ...site.esxi.runsOn(vm),
  ...site.cluster.guests.all().flatMap(({ name, holder }) => (name === vm ? (holder?.boot.host ?? []) : [])),
];
const problems = async (site: VmwareSite): Promise<string[]> =>
  (await site.section()).problems.map(({ id }) => id);

function failStarts(site: VmwareSite, hosts: string[]): void {
  for (const host of hosts) site.cluster.host(host).startFaults.set('web', { kind: 'fails' });
}

it('starts on the chosen host what it has room for, and the rest on another', () =>
  withSite(
    [
      { ...web, name: 'db', memory: 8 },
      { ...web, memory: 8 },
    ],
    async (site) => {
      expect(await problems(site)).toEqual([]);
      site.esxi.cutPower('e1');
      await site.wait(90);
      expect([runsOn(site, 'db'), runsOn(site)]).toEqual([['n2'], [expect.stringMatching(/n1|n3/)]]);
      expect(site.mails.join()).toContain('all its VMs are running');
    },
  ));

it('says beforehand, and afterwards, that no Linux host has room', () =>
  withSite([{ ...web, memory: 15 }], async (site) => {
    expect((await site.section()).problems).toMatchObject([
      { id: 'vmware-no-room', subject: 'web', cause: expect.stringMatching(/n1: .*n2: .*n3: /) },
    ]);
    expect(site.mails.join()).toContain('web cannot fail over to KVM');
    expect((await site.outcome(rehearseEsxi(site.host(), 'e1'))).vms).toMatchObject([
      { outcome: 'stays-down' },
    ]);
    site.esxi.cutPower('e1');
    await site.wait(60);
    expect([runsOn(site), await problems(site)]).toEqual([[], expect.arrayContaining(['vmware-vms-down'])]);
  }));

it('tries the other hosts, reports the VM as down until it runs, and tries again', () =>
  withSite([web], async (site) => {
    failStarts(site, linux);
    site.esxi.cutPower('e1');
    await site.until((section) => section.problems.some(({ id }) => id === 'vmware-vms-down'));
    for (let look = 0; look < 20; look++) {
      await site.wait(2);
      expect(await problems(site)).toContain('vmware-vms-down');
    }
    expect(site.mails.join()).toContain('1 of 1 VM is down');
    site.cluster.host('n3').startFaults.clear();
    await site.wait(150);
    expect([runsOn(site), await problems(site)]).toEqual([['n3'], ['vmware-host-silent']]);
    expect(linux.filter((host) => site.cluster.host(host).domains.has(uuidOf('web')))).toEqual(['n3']);
    expect(site.mails.at(-1)).toContain('running again');
    expect(site.mails.join()).not.toContain('goes back');
  }));

it('gets past a failed start while a third Linux host is dead', () =>
  withSite([web], async (site) => {
    failStarts(site, ['n2']);
    site.cluster.kill('n3');
    await site.wait(60);
    site.esxi.cutPower('e1');
    await site.wait(120);
    expect(runsOn(site)).toEqual(['n1']);
  }));

it('starts the old copy if its host is back before KVM has started it', () =>
  withSite([web], async (site) => {
    failStarts(site, linux);
    site.esxi.cutPower('e1');
    await site.wait(70);
    site.esxi.powerOn('e1', 10_000);
    await site.wait(90);
    expect([runsOn(site), await problems(site), (await site.section()).moves]).toEqual([['e1'], [], []]);
  }));

it('is not held back by a rule that names only ESXi hosts, and says what that rule means now', () =>
  withSite([web], async (site) => {
    const rules = { vms: { [uuidOf('web')]: { allowedHosts: ['e1', 'e2'] } }, groups: [] };
    await site.outcome(setPolicy(site.host(), { ...initialPolicy, rules }, 'admin'));
    site.esxi.cutPower('e1');
    await site.wait(90);
    expect([runsOn(site), await problems(site)]).toEqual([
      ['n2'],
      expect.arrayContaining(['vmware-rule-outdated']),
    ]);
    expect(site.mails.join()).toContain('its rule allows no Linux host');
    site.cluster.kill('n2');
    await site.wait(120);
    expect(site.mails.join()).toContain('The failover of n2 has ended: 1 of 1 VM is down');
  }));
