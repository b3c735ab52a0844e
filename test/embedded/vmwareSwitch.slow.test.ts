import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import {
  act,
  allowKvm,
  localStores,
  moved,
  order,
  protectHosts,
  ready,
  runsOn,
  small,
  watched,
  web,
} from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { rememberedAutostart } from '../../src/host/copies/rememberedAutostart.ts';
import { removeVmwareHost } from '../../src/host/vmware/admin.ts';

describe('a switch after a failover, while the first host is dead', () => {
  const afterFailover = (autostart: boolean, test: (site: VmwareSite) => Promise<void>): Promise<void> =>
    VmwareSite.run(
      { ...small, vms: [{ ...web, autostart, settings: { 'uuid.action': 'keep' } }] },
      async (site) => {
        await protectHosts(site);
        site.esxi.cutPower('e1');
        await site.wait(120);
        await ready(site);
        await test(site);
      },
    );

  it('waits for that host if it would start the old files', () =>
    afterFailover(true, async (site) => {
      expect((await site.phase('web', 'ready'))?.notes?.join()).toContain('e1 would start');
      await expect(order(site, { kind: 'switch' })).rejects.toThrow('e1 would start');
      site.esxi.powerOn('e1', 30_000);
      await watched(site, 180);
      await order(site, { kind: 'switch' });
      await watched(site, 90);
      expect(runsOn(site)).toEqual(['n2']);
    }));

  it('is possible once that host is removed for good', () =>
    afterFailover(true, async (site) => {
      await site.outcome(removeVmwareHost(site.host(), { name: 'e1', force: true }));
      await order(site, { kind: 'switch' });
      await watched(site, 90);
      expect(runsOn(site)).toEqual(['n2']);
    }));

  it('is not refused without autostart', () =>
    afterFailover(false, async (site) => {
      await order(site, { kind: 'switch' });
      await site.phase('web', 'moved');
      site.esxi.powerOn('e1', 30_000);
      await watched(site, 300);
      expect(runsOn(site)).toEqual(['n2']);
    }));
});

describe('a switch while a Linux host is away', () => {
  it.each(['kill', 'shutDown'] as const)('is not held up by a third host that is off: %s', (how) =>
    VmwareSite.run({ ...small, vms: [web] }, async (site) => {
      await ready(site);
      void site.cluster[how]('n3');
      await site.wait(90);
      await order(site, { kind: 'switch' });
      await watched(site, 120);
      expect(runsOn(site)).toEqual(['n2']);
      await order(site, { kind: 'go-back' });
      await watched(site, 150);
      expect([runsOn(site), (await site.section()).moves]).toEqual([['e1'], []]);
    }),
  );

  it('does not shut the VM down if its target dies after the order, and refuses the next order', () =>
    VmwareSite.run({ ...small, vms: [web] }, async (site) => {
      await ready(site);
      await order(site, { kind: 'switch' });
      site.cluster.kill('n2');
      await site.wait(120, () => runsOn(site).length === 0);
      expect([runsOn(site), (await site.section()).moves]).toMatchObject([['e1'], [{ phase: 'ready' }]]);
      expect(site.mails.join()).toContain('web was not switched');
      await expect(order(site, { kind: 'switch' })).rejects.toThrow('n2 does not answer');
    }));
});

describe('a guest that is slow to shut down', () => {
  const cancelled = (isProtected: boolean, test: (site: VmwareSite) => Promise<void>): Promise<void> =>
    VmwareSite.run({ ...small, vms: [web] }, async (site) => {
      if (isProtected) await protectHosts(site);
      site.esxi.timing.guestShutdownMs = 15 * 60_000;
      await ready(site);
      await order(site, { kind: 'switch' });
      await site.wait(360);
      await order(site, { kind: 'cancel' });
      await site.phase('web', undefined);
      await test(site);
    });

  it.each([true, false])('is started once, long after its move was cancelled; protected: %s', (isProtected) =>
    cancelled(isProtected, async (site) => {
      await site.wait(900, () => runsOn(site).length === 0);
      expect(runsOn(site)).toEqual([]);
      await site.wait(30);
      expect(runsOn(site)).toEqual(['e1']);
      site.esxi.shutDownVm('web');
      await site.wait(60);
      expect(runsOn(site)).toEqual([]);
    }),
  );

  it('stays off if the admin says so meanwhile', () =>
    cancelled(false, async (site) => {
      expect(await act(site, 'e1', 'force-off')).toBeUndefined();
      await site.wait(60);
      expect(runsOn(site)).toEqual([]);
    }));
});

describe('a host that dies during a switch', () => {
  const dies = (isProtected: boolean, test: (site: VmwareSite) => Promise<void>): Promise<void> =>
    VmwareSite.run({ ...small, vms: [{ ...web, tools: false }] }, async (site) => {
      if (isProtected) await protectHosts(site);
      await ready(site);
      await order(site, { kind: 'switch' });
      await site.wait(60);
      site.esxi.cutPower('e1');
      await watched(site, 240);
      await order(site, { kind: 'forget' });
      await test(site);
    });

  it('leaves its VM to the failover', () =>
    dies(true, async (site) => {
      expect(site.esxi.state('e2').vms).toMatchObject([{ power: 'on', autostart: true }]);
      expect(site.mails.join()).not.toContain('stays on e1');
      site.esxi.powerOn('e1', 30_000);
      await watched(site, 120);
      expect([runsOn(site), (await site.section()).problems]).toEqual([['e2'], []]);
    }));

  it('without protection, has its VM reported, and started when it is back', () =>
    dies(false, async (site) => {
      expect((await site.section()).problems).toContainEqual(
        expect.objectContaining({ id: 'vmware-restart-failed', subject: 'web' }),
      );
      site.esxi.powerOn('e1', 30_000);
      await watched(site, 120);
      expect(site.esxi.state('e1').vms).toMatchObject([{ power: 'on', autostart: true }]);
    }));
});

describe('a write that change tracking has missed', () => {
  const offset = 33 * 2 ** 20 + 5 * 65_536;
  const row = Buffer.alloc(4096, 'committed');
  const miss = (site: VmwareSite): void => {
    site.esxi.setTrackingLies('web', true);
    site.esxi.diskOf('web').write(offset, row);
    site.esxi.setTrackingLies('web', false);
  };

  it('comes along if it was made before the move', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await site.backUp('web');
      await site.wait(10);
      miss(site);
      await moved(site);
      const disk = await readFile(site.cluster.at(`${vmFolder}/web-sda.raw`));
      expect(disk.subarray(offset, offset + row.length).equals(row)).toBe(true);
      expect((await site.section()).moves).toMatchObject([{ comparison: { outcome: 'same' } }]);
    }));

  it.each([false, true])('is reported if only the old files have it; with a snapshot: %s', (hasSnapshot) =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      if (hasSnapshot) site.esxi.snapshot('web', 'before the move');
      await ready(site);
      await order(site, { kind: 'switch' });
      await site.wait(120, () => runsOn(site).length === 0);
      const old = site.esxi.diskOf('web');
      // After the last pass, whose random sample could find it.
      await site.wait(120, () => site.esxi.registrations('web').length === 0);
      old.write(offset, row);
      await site.wait(90);
      expect((await site.section()).problems).toMatchObject([
        { id: 'vmware-move-differs', severity: 'error' },
      ]);
      expect(site.mails.join()).toContain('lacks data');
      expect(site.leftovers()).toEqual([]);
    }),
  );
});

it('hands autostart on to KVM, also if Minime has taken it over', () =>
  VmwareSite.run({ ...small, vms: [web, { ...web, name: 'db' }], datastores: localStores }, async (site) => {
    await protectHosts(site, ['e1']);
    for (const vm of ['web', 'db']) await allowKvm(site, vm);
    await moved(site);
    site.esxi.cutPower('e1');
    await site.wait(150);
    const remembered = await site.outcome(rememberedAutostart(site.host('n2')));
    for (const uuid of ['web', 'db'].map(uuidOf))
      expect(remembered.has(uuid) || site.cluster.host('n2').domains.get(uuid)?.autostart).toBe(true);
  }));

it('leaves nothing to start for a host that loses its power right after a move', () =>
  VmwareSite.run({ ...small, vms: [web] }, async (site) => {
    await moved(site);
    site.esxi.cutPower('e1');
    site.esxi.powerOn('e1', 40_000);
    await watched(site, 180);
    expect([runsOn(site), site.esxi.state('e1').vms]).toEqual([['n2'], []]);
    expect(site.mails.join()).not.toContain('is on both');
  }));
