import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { unregister } from '../../src/embedded/esxi/registry.ts';
import { protectHosts } from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { redefine, restoreToShared, vmcl } from './run/admin.ts';
import { backUp, power } from './run/web.ts';

/* Older data must not take the place of a replica unless an admin knows. */

beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

const uuid = uuidOf('web');
const problems = async (site) => (await site.health('n1')).problems.map(({ title }) => title).join();
const running = (site) =>
  site.copies('web').flatMap(({ runsOn, data }) => runsOn.map((host) => [host, data]));

async function startReplica(site) {
  await site.order('n1', 'replica.start', { uuid, acceptedS: 9999 });
  await site.wait(30);
}

async function notesOfChoice(site, host) {
  const { copy } = (await site.problems()).find((each) => each.copy);
  return (await site.order(host, 'copies.preview', { copy, what: 'choose' })).notes.join();
}

describe('on KVM', () => {
  const linux = {
    sharesNothing: true,
    hosts: ['n1', 'n2', 'n3', 'n4', 'n5'],
    vms: [{ name: 'web', host: 'n3', local: true }],
  };
  /** `defineExport`: puts the VM on n2 as it was before its write, as with scp and virsh define. */
  const withSite = (test, more = {}) =>
    VmwareSite.run({ hosts: [], datastores: [], linux: { ...linux, ...more } }, async (site) => {
      const { cluster } = site;
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 300, peer: 'n1' } },
      });
      const [{ disk }] = cluster.guests.copiesOf(uuid);
      const [bytes, { content }] = [
        readFileSync(cluster.at(disk, 'n3')),
        cluster.host('n3').domains.get(uuid),
      ];
      const defineExport = async () => {
        mkdirSync(dirname(cluster.at(disk, 'n2')), { recursive: true });
        writeFileSync(cluster.at(disk, 'n2'), bytes);
        await site.outcome(site.host('n2').hypervisor.define(uuid, content));
        await site.wait(40);
      };
      site.write('web');
      await site.wait(40);
      await test(site, defineExport);
    });
  async function kill(site, host) {
    site.cluster.kill(host);
    await site.wait(50);
  }
  async function forceOff(site, host) {
    await site.order(host, 'vm.power', { uuids: [uuid], action: 'force-off' });
    await site.wait(30);
  }

  it.each(['dead', 'removed'])('an export does not replace the replica of a %s host', (fate) =>
    withSite(async (site, defineExport) => {
      await forceOff(site, 'n3');
      await kill(site, 'n3');
      if (fate === 'removed') await site.outcome(site.membership.remove('n3'));
      await defineExport();
      await expect(startReplica(site)).rejects.toThrow('is on n2');
      await site.outcome(site.host('n2').hypervisor.undefine(uuid));
      await startReplica(site);
      expect(running(site)).toEqual([['n1', [1]]]);
    }),
  );

  it.each(['alive', 'dead', 'removed'])(
    'an export is neither started nor backed up while the host is %s',
    (fate) =>
      withSite(
        async (site, defineExport) => {
          await forceOff(site, 'n3');
          if (fate !== 'alive') await kill(site, 'n3');
          if (fate === 'removed') await site.outcome(site.membership.remove('n3'));
          await defineExport();
          const reason = fate === 'alive' ? 'defined on n3 too' : 'older than its replica';
          expect(JSON.stringify(await backUp(site, 'n2'))).toContain(reason);
          expect(JSON.stringify(await power(site, 'n2', 'start'))).toContain(reason);
          expect(running(site)).toEqual([]);
        },
        { sharesNothing: false },
      ),
  );

  it.each([
    ['alive', true],
    ['dead', false],
  ])(
    'an export with autostart stays off at a boot while the host is %s, sharing nothing: %s',
    (fate, sharesNothing) =>
      withSite(
        async (site, defineExport) => {
          await forceOff(site, 'n3');
          await defineExport();
          await site.outcome(site.host('n2').hypervisor.setAutostart(uuid, true));
          await site.wait(60);
          await kill(site, 'n2');
          if (fate === 'dead') await kill(site, 'n3');
          for (const host of ['n1', 'n2'])
            if (site.cluster.host(host).boot === undefined) site.cluster.powerOn(host);
          await site.wait(300);
          expect(site.runsOn('web')).not.toContain('n2');
        },
        { sharesNothing },
      ),
  );

  it('a VM that was moved by hand starts', () =>
    withSite(async (site, defineExport) => {
      await forceOff(site, 'n3');
      await site.outcome(site.host('n3').hypervisor.undefine(uuid));
      await defineExport();
      await power(site, 'n2', 'start');
      expect(site.runsOn('web')).toEqual(['n2']);
    }));

  it('an export starts once the admin has removed the dead host and the replica', () =>
    withSite(async (site, defineExport) => {
      await forceOff(site, 'n3');
      await kill(site, 'n3');
      await defineExport();
      await site.outcome(site.membership.remove('n3'));
      await site.order('n1', 'replica.set', { vms: { [uuid]: null } });
      await power(site, 'n2', 'start');
      expect(site.runsOn('web')).toEqual(['n2']);
    }));

  it('an export does not replace the replica of a host whose libvirt does not answer', () =>
    withSite(async (site, defineExport) => {
      await forceOff(site, 'n3');
      site.cluster.host('n3').hypervisorAnswers = false;
      await defineExport();
      expect((await site.order('n1', 'status', {})).sections.replicas.held).toMatchObject([
        { from: 'n3', lossS: expect.any(Number) },
      ]);
    }));

  it('an export becomes the VM once the admin has deleted that replica', () =>
    withSite(async (site, defineExport) => {
      await forceOff(site, 'n3');
      await kill(site, 'n3');
      await site.outcome(site.membership.remove('n3'));
      await defineExport();
      for (const wish of [null, { name: 'web', intervalS: 10, mostLossS: 300, peer: 'n1' }]) {
        await site.order('n1', 'replica.set', { vms: { [uuid]: wish } });
        await site.wait(90);
      }
      const { replicas } = (await site.order('n1', 'status', {})).sections;
      expect(replicas.held).toMatchObject([{ from: 'n2', lossS: expect.any(Number) }]);
    }));

  it.each(['n1', 'n3'])('a failover does not start an export, but waits for %s', (host) =>
    withSite(async (site, defineExport) => {
      await defineExport();
      expect((await site.order('n1', 'drill.rehearse', { target: 'n3' })).vms).toMatchObject([
        { host: 'n1' },
      ]);
      await kill(site, 'n1');
      await kill(site, 'n3');
      expect(running(site)).toEqual([]);
      site.cluster.powerOn(host);
      await site.wait(120);
      expect(running(site)).toEqual([[host, [1]]]);
    }),
  );

  it('a VM without its disk does not revert to a snapshot', () =>
    withSite(async (site) => {
      await forceOff(site, 'n3');
      rmSync(site.cluster.at(site.cluster.guests.copiesOf(uuid)[0].disk, 'n3'));
      await site.wait(30);
      site.cluster.host('n3').reverts = new Map([[uuid, () => expect.unreachable()]]);
      const change = { what: 'revert', name: 'before' };
      await expect(site.order('n3', 'vm.changeSnapshot', { uuid, change })).rejects.toThrow(
        'all that is left',
      );
      await kill(site, 'n3');
      await startReplica(site);
      expect(running(site)).toEqual([['n1', [1]]]);
    }));

  it('one that has come to shared storage reverts after a failover', () =>
    withSite(
      async (site) => {
        await backUp(site, 'n3');
        await restoreToShared(site, 'n3');
        await site.wait(40);
        await kill(site, 'n3');
        const [[host], revert] = [site.runsOn('web'), vi.fn<() => void>()];
        site.cluster.host(host).reverts = new Map([[uuid, revert]]);
        await site.order(host, 'vm.changeSnapshot', { uuid, change: { what: 'revert', name: 'before' } });
        expect(revert).toHaveBeenCalled();
      },
      { sharesNothing: false },
    ));

  it('a VM of the same name beside the replica is reported', () =>
    withSite(
      async (site) => {
        await site.wait(200);
        const tried = async () =>
          (await site.order('n1', 'status', {})).sections.trials.trials.find((each) => each.uuid === uuid)
            .obstacles;
        expect(await tried()).toEqual([]);
        const { content } = site.cluster.host('n3').domains.get(uuid);
        const xml = content.xml.replaceAll(uuid, uuidOf('other'));
        await site.outcome(site.host('n1').hypervisor.define(uuidOf('other'), { ...content, xml }));
        await site.wait(260);
        expect(JSON.stringify(await tried())).toContain('is called web');
      },
      { hosts: ['n1', 'n2', 'n3'] },
    ));

  it.each(['is called web', 'has another file'])('a dry run says at once: %s', (problem) =>
    withSite(async (site) => {
      const { cluster } = site;
      const found = async () =>
        (await site.order('n2', 'drill.rehearse', { target: 'n3' })).vms[0].problems.join();
      expect(await found()).toBe('');
      const { content } = cluster.host('n3').domains.get(uuid);
      const xml = content.xml.replaceAll(uuid, uuidOf('other'));
      if (problem === 'has another file')
        writeFileSync(cluster.at(cluster.guests.copiesOf(uuid)[0].disk, 'n1'), '');
      else await site.outcome(site.host('n1').hypervisor.define(uuidOf('other'), { ...content, xml }));
      site.write('web');
      await site.wait(20);
      expect(await found()).toContain(problem);
    }),
  );

  const drive = (type, source) =>
    `<disk type="${type}" device="cdrom"><source ${source}/><target dev="sda"/></disk>`;
  it.each([
    ['/only.iso', 'devices', drive('file', 'file="/only.iso"')],
    ['only.iso in pool media', 'devices', drive('volume', 'pool="media" volume="only.iso"')],
    ['/srv/share', 'devices', '<filesystem><source dir="/srv/share"/><target dir="share"/></filesystem>'],
    ['/srv/vmlinuz', 'os', '<kernel>/srv/vmlinuz</kernel>'],
    ['/opt/bios.bin', 'os', '<loader>/opt/bios.bin</loader>'],
  ])('a replica is not taken while %s is missing', (what, parent, added) =>
    withSite(async (site) => {
      redefine(site, 'n3', (xml) => xml.replace(`</${parent}>`, `${added}$&`));
      site.write('web');
      await site.wait(40);
      await kill(site, 'n3');
      await expect(startReplica(site)).rejects.toThrow(`n1 lacks ${what}`);
      site.cluster.powerOn('n3');
      await site.wait(200);
      expect(site.runsOn('web')).toEqual(['n3']);
    }),
  );

  it('a replica is not deleted under the former name of its VM', () =>
    withSite(async (site) => {
      await forceOff(site, 'n3');
      redefine(site, 'n3', (xml) => xml.replace('<name>web<', '<name>www<'));
      await site.wait(30);
      expect(JSON.stringify(await vmcl(site, 'n2', 'replica remove web --yes'))).toContain(
        'no replicated VM web',
      );
      expect(JSON.stringify(await vmcl(site, 'n2', 'replica remove www --yes'))).toContain(
        'www is no longer',
      );
    }));

  it('the choice of an outdated copy names the replica', () =>
    withSite(async (site) => {
      await kill(site, 'n3');
      await site.wait(40);
      await forceOff(site, 'n1');
      await kill(site, 'n1');
      site.cluster.powerOn('n3');
      await site.wait(150);
      expect(await notesOfChoice(site, 'n3')).toContain('has a replica of web');
    }));
});

describe('on ESXi', () => {
  const names = ['e1', 'e2', 'e3'];
  const description = {
    diskBytes: 2 ** 20,
    hosts: names.map((name) => ({ name })),
    datastores: [...names.map((name) => ({ name, hosts: [name] })), { name: 'shared' }],
    vms: [{ name: 'web', host: 'e1' }],
  };
  const rehearsed = async (site) => (await site.order('n1', 'vmware.rehearse', { target: 'e1' })).vms[0].host;
  const withSite = (test) =>
    VmwareSite.run(description, async (site) => {
      site.write('web');
      await protectHosts(site, names);
      await site.order('n1', 'replica.set', {
        vms: {},
        vmware: { [uuid]: { name: 'web', intervalS: 300, mostLossS: 900 } },
      });
      await site.wait(60);
      expect(await rehearsed(site)).toBe('e2');
      await test(site);
    });

  it('an outdated copy does not hide the last replica', () =>
    withSite(async (site) => {
      site.esxi.cutPower('e1');
      await site.wait(90);
      site.esxi.powerOn('e1', 10_000);
      await site.wait(200);
      site.esxi.shutDownVm('web', 'e2');
      await site.wait(40);
      site.esxi.cutPower('e2');
      await site.wait(60);
      await site.order('n1', 'vmware.remove', { name: 'e2', force: true });
      await site.wait(100);
      expect(await problems(site)).toContain('No ESXi host has web');
      expect(await notesOfChoice(site, 'n1')).toMatch(/a replica .* given up/);
    }));

  it('a VM that was moved from a retired host is reported, and its replica does not displace it', () =>
    withSite(async (site) => {
      site.esxi.shutDownVm('web');
      unregister(site.esxi, site.esxi.registrations('web')[0]);
      await site.wait(30);
      await site.order('n1', 'vmware.remove', { name: 'e1', force: true });
      site.esxi.add({ vms: [{ name: 'web', host: 'e3', datastore: 'e3' }] });
      await site.wait(200);
      expect(site.mails.join()).toContain('If e3 fails');
      await expect(startReplica(site)).rejects.toThrow('runs on e3');
      expect(await problems(site)).not.toContain('outdated');
      site.esxi.shutDownVm('web');
      expect((await site.order('n1', 'replica.start', { uuid })).warning).toMatch(/^e3 has .* newer/);
    }));

  it('a replica on a dead datastore is not offered', () =>
    withSite(async (site) => {
      site.esxi.setStorage('e2', false, 'e2');
      await site.wait(400);
      expect(await rehearsed(site)).not.toBe('e2');
    }));

  it.each([
    { vms: { [uuid]: { allowedHosts: ['e1', 'e3'] } }, groups: [] },
    { vms: {}, groups: [{ name: 'pair', kind: 'keep-apart', vms: [uuid, uuidOf('db')] }] },
  ])('a replica leaves a host that a rule excludes (%#)', (rules) =>
    withSite(async (site) => {
      site.esxi.add({ vms: [{ name: 'db', host: 'e2', datastore: 'shared' }] });
      await site.order('n1', 'policy.set', { policy: { ...initialPolicy, rules }, editedBy: 'admin' });
      await site.wait(700);
      expect(await rehearsed(site)).toBe('e3');
    }),
  );
});
