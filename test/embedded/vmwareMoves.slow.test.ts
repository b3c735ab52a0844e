import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { order, prepare, ready, runsOn, watched, web } from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { actOnVmware } from '../../src/host/vmware/actions.ts';
import { setNetworks } from '../../src/host/vmware/admin.ts';

async function expectSameDisk(
  site: VmwareSite,
  old: ReturnType<VmwareSite['esxi']['diskOf']>,
): Promise<void> {
  const moved = await readFile(site.cluster.at(`${vmFolder}/web-sda.raw`));
  expect(moved.equals(old.read(0, old.size))).toBe(true);
}

describe('a move to KVM', () => {
  it('brings the VM over with all its data, and has a way back', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await ready(site);
      expect(await site.phase('web', 'ready')).toMatchObject({ forecastS: expect.any(Number), boot: {} });
      expect(runsOn(site)).toEqual(['e1']);
      const old = site.esxi.diskOf('web');
      await order(site, { kind: 'switch' });
      await watched(site, 60);
      expect((await site.phase('web', 'moved'))?.downtimeS).toBeLessThan(10);
      expect(runsOn(site)).toEqual(['n2']);
      expect(site.esxi.state('e1').vms).toEqual([]);
      await expectSameDisk(site, old);
      await order(site, { kind: 'go-back' });
      await watched(site, 120);
      expect(await site.section()).toMatchObject({ moves: [], problems: [] });
      expect(runsOn(site)).toEqual(['e1']);
      expect(site.esxi.state('e1').vms).toMatchObject([{ autostart: true }]);
      site.cluster.kill('n2');
      await watched(site, 180);
      expect([site.leftovers(), site.esxi.record.lost]).toEqual([[], []]);
    }));

  it('takes several VMs in their order, one down at a time', () =>
    VmwareSite.run({ vms: [web, { name: 'db', host: 'e2' }] }, async (site) => {
      await ready(site, ['db', 'web']);
      await order(site, { kind: 'switch' }, ['web', 'db']);
      const seen = new Set<string>();
      await site.wait(120, () => !seen.add(`${runsOn(site, 'db').join()}/${runsOn(site).join()}`));
      expect([...seen]).toEqual(['e2/e1', '/e1', 'n2/e1', 'n2/', 'n2/n2']);
    }));

  it.each([2, 6, 12, 17, 19, 21, 23])(
    'is finished by the next keeper if the first dies after %i s',
    (seconds) =>
      VmwareSite.run({ vms: [web] }, async (site) => {
        await ready(site);
        const old = site.esxi.diskOf('web');
        await order(site, { kind: 'switch' });
        await watched(site, seconds);
        site.cluster.kill('n1');
        await watched(site, 240);
        expect((await site.section('n2')).moves).toMatchObject([{ phase: 'moved' }]);
        expect(runsOn(site)).toEqual(['n2']);
        await expectSameDisk(site, old);
      }),
  );

  it.each([2, 9, 19])('leaves the VM running on VMware if it is cancelled after %i s', (seconds) =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await ready(site);
      await order(site, { kind: 'switch' });
      await watched(site, seconds);
      await order(site, { kind: 'cancel' });
      await watched(site, 400);
      expect([runsOn(site), (await site.section()).moves, site.leftovers()]).toEqual([['e1'], [], []]);
      expect(site.esxi.state('e1').vms).toMatchObject([{ autostart: true }]);
    }),
  );

  it('goes back by itself if the VM cannot come to KVM, and holds back the next one', () =>
    VmwareSite.run({ vms: [web, { name: 'db', host: 'e2' }] }, async (site) => {
      await ready(site, ['web', 'db']);
      site.cluster.host('n2').startFaults.set('web', { kind: 'fails' });
      await order(site, { kind: 'switch' }, ['web', 'db']);
      await watched(site, 120);
      expect((await site.section()).moves).toMatchObject([
        { phase: 'failed', error: {} },
        { phase: 'ready' },
      ]);
      expect([runsOn(site), runsOn(site, 'db')]).toEqual([['e1'], ['e2']]);
      expect(site.mails.join()).toContain('It goes back to e1');
    }));

  it('shuts nothing down if its target lacks the folder', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await order(site, { ...prepare, folder: '/shared/missing' });
      await site.phase('web', 'ready');
      await order(site, { kind: 'switch' });
      await site.wait(90, () => runsOn(site).length === 0);
      expect([runsOn(site), (await site.section()).moves]).toMatchObject([
        ['e1'],
        [{ phase: 'ready', error: { message: 'There is no folder /shared/missing.' } }],
      ]);
      expect(site.mails.join()).toContain('n2 cannot take it');
    }));

  it('goes back by itself if its new host has died', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await ready(site);
      await order(site, { kind: 'switch' });
      await watched(site, 12);
      site.cluster.kill('n2');
      await watched(site, 600);
      expect([runsOn(site), (await site.section()).moves]).toMatchObject([['e1'], [{ phase: 'failed' }]]);
    }));

  it('waits for a guest without Tools, and says so', () =>
    VmwareSite.run({ vms: [{ ...web, tools: false }] }, async (site) => {
      await ready(site);
      await order(site, { kind: 'switch' });
      await watched(site, 400);
      expect([runsOn(site), site.mails]).toEqual([
        ['e1'],
        [expect.stringContaining('The move of web waits')],
      ]);
      const [started] = await site.outcome(
        actOnVmware(site.host(), { host: 'e1', uuids: [uuidOf('web')], action: 'start' }),
      );
      expect(started?.problem?.kind).toBe('conflict');
      await order(site, { kind: 'switch', force: true });
      await watched(site, 60);
      expect(runsOn(site)).toEqual(['n2']);
    }));

  it('is refused while a port group has no bridge, and before its copy is ready', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await order(site, prepare);
      await expect(order(site, { kind: 'switch' })).rejects.toThrow('web is still being copied');
      await order(site, { kind: 'cancel' });
      await site.outcome(setNetworks(site.host(), { networks: { 'VM Network': null } }));
      await expect(order(site, prepare)).rejects.toThrow('web would have no network on KVM');
    }));
});
