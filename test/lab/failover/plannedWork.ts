import { describe, expect, test } from 'vitest';
import { trialVm } from '../../../src/host/adapters/linux/libvirt/trial/mark.ts';
import { compareWithEmbedded } from './course.ts';
import type { Site } from './site.ts';

/** Planned work by admins. */
export function plannedWorkTests(site: () => Site): void {
  // Goes through maintenance.
  describe('a host is rebooted from the console', () => {
    test('its VMs are migrated away first, and come home afterwards without a reboot of their own', async () => {
      const { lab, clusterId, console: core } = site();
      await site().setPolicy();
      const boots = await bootsOf(site());
      const bootedAt = (await core.view('n1')).sections.system?.bootedAt;
      const order = { clusterId, node: 'n1', action: 'reboot', withVms: false } as const;
      const { operationId } = await core.call('host.power', order);
      const operation = await core.finished(operationId);
      expect(operation.error).toBeUndefined();
      expect(operation.findings).toEqual([]);
      expect((await core.view('n1')).sections.system?.bootedAt).toBeGreaterThan(Number(bootedAt) + 1000);
      // Without an order of an admin: the host leaves maintenance, which the reboot began.
      await site().until('its VMs are home', ({ hosts }) =>
        hosts.some(
          ({ sections: { system, failover } }) =>
            system?.nodeName === 'n1' && failover?.movedAway?.length === 0,
        ),
      );
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n1', web: 'n1', mail: 'n1' });
      expect(await bootsOf(site())).toEqual(boots);
      const running = await lab.guests.list('n1', 'running');
      expect(running.filter((name) => name !== trialVm.name)).toHaveLength(3);
    });
  });

  describe('a host is shut down cleanly', () => {
    test('its VMs restart elsewhere, and stay there when it is back', async () => {
      const { lab } = site();
      const policy = { failover: { hostShutdown: 'restart-elsewhere' } } as const;
      await site().setPolicy(policy);
      site().begin();
      await lab.run('n3', ['systemctl', 'poweroff']).catch(() => undefined);
      const record = await site().ended('failover', ['n3']);
      expect(site().vmIn(record, 'files').outcome).toBe('running');
      expect(record.fencing['n3']).toContain('shut down cleanly');
      const before = await site().expectExactlyOnce();
      await site().poll('n3 is off', async () => !(await lab.isPowered('n3')));
      await lab.boot('n3');
      await site().untilQuiet();
      expect(await site().expectExactlyOnce()).toEqual(before);
      const commands = 'at 0s shutdown n3\nat 120s boot n3\nuntil 400s';
      const { real, embedded } = await compareWithEmbedded(site(), 'n3', commands, {
        ...policy,
        placed: 'elsewhere',
      });
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ files: 'n3' });
      expect(real).toEqual(embedded);
    });
  });

  describe('a fire drill', () => {
    test('is rehearsed without changes, then carried out; its VMs run elsewhere before the host is back', async () => {
      const { clusterId, lab } = site();
      await lab.setFirmwareTime('n2', 30);
      await site().untilTried('wiki');
      // Fixes the target, which would otherwise depend on the current load of the other hosts.
      await site().setPolicy({ preferred: { wiki: 'n3' } });
      const before = await site().expectExactlyOnce();
      const { rehearsal } = await site().console.call('drill.rehearse', { clusterId, target: 'n2' });
      expect(rehearsal.vms).toMatchObject([{ name: 'wiki', outcome: 'starts', host: 'n3', problems: [] }]);
      expect(await site().expectExactlyOnce()).toEqual(before);
      site().begin();
      const { operationId } = await site().console.call('drill.run', {
        clusterId,
        target: 'n2',
        confirm: 'n2',
      });
      const operation = await site().console.finished(operationId);
      expect(operation.error).toBeUndefined();
      expect(operation.steps.map(({ id, state }) => `${id} ${state}`)).toEqual(
        ['rehearse', 'fence', 'failover', 'return'].map((step) => `drill/${step} done`),
      );
      const record = await site().ended('failover', ['n2']);
      expect(record.drill?.by).toBeDefined();
      expect(site().vmIn(record, 'wiki')).toMatchObject({ outcome: 'running', host: 'n3' });
      await site().untilQuiet();
      await site().expectExactlyOnce();
      await site().failBack();
      await lab.setFirmwareTime('n2', 0);
    });
  });
}

async function bootsOf({ lab }: Site): Promise<string[]> {
  const boots: string[] = [];
  for (const vm of ['db', 'web', 'mail']) boots.push((await lab.guests.records(vm)).at(-1)?.boot ?? '');
  expect(boots).not.toContain('');
  return boots;
}
