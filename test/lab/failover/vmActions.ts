import { expect, test } from 'vitest';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { PowerAction } from '../../../src/contract/vm/vmPower.ts';
import type { Site } from './site.ts';

/** Actions of admins on single VMs, with real libvirt and QEMU. */
export function vmActionTests(site: () => Site): void {
  test('an admin reboots, pauses, migrates, shuts down and starts a VM', async () => {
    const { console: core, clusterId, lab } = site();
    const uuid = site().uuid('web');
    const wiki = site().uuid('wiki');
    const done = async ({ operationId }: { operationId: string }): Promise<void> => {
      expect((await core.finished(operationId)).error).toBeUndefined();
    };
    const act = async (action: PowerAction, node: string, vm = uuid): Promise<void> =>
      await done(await core.call('vm.power', { clusterId, action, vms: [{ node, uuid: vm }] }));
    const boots = async (): Promise<number> =>
      new Set((await lab.guests.records('web')).map(({ boot }) => boot)).size;

    // Must still be off at the end of this test.
    await act('shut-down', 'n2', wiki);
    // The agent restarts only VMs that are in the run record.
    const runRecord = ['cat', `${hostPaths.quorumDisks}/n2/running.json`];
    await site().poll(
      'n2 noted that wiki is off',
      async () => !(await lab.exec('n2', runRecord)).includes(wiki),
    );

    const before = await boots();
    await act('reboot', 'n1');
    await site().poll('the guest writes after its reboot', async () => (await boots()) === before + 1);
    await act('pause', 'n1');
    expect(await lab.exec('n1', ['virsh', 'domstate', 'web', '--reason'])).toContain('paused (user)');
    await act('resume', 'n1');

    const vms = [{ node: 'n1', uuid }];
    const { targets } = await core.call('vm.targets', { clusterId, vms });
    expect(targets).toContainEqual({ host: 'n2', refused: [] });
    await done(await core.call('vm.migrate', { clusterId, vms, to: 'n2' }));
    expect(await site().hostsOf('web')).toEqual(['n2']);

    await act('force-off', 'n2');
    expect(await site().hostsOf('web')).toEqual([]);
    await act('start', 'n2');
    expect(await site().hostsOf('web')).toEqual(['n2']);
    await expect.poll(() => site().movedAway('n1')).toEqual({ web: 'n2' });
    await site().failBack();

    expect(await site().hostsOf('wiki')).toEqual([]);
    await act('start', 'n2', wiki);
    expect(await site().expectExactlyOnce()).toMatchObject({ web: 'n1' });
  });
}
