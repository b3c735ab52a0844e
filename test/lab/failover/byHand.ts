import { describe, expect, test } from 'vitest';
import type { Lab } from '../lab.ts';
import { compareWithEmbedded } from './course.ts';
import type { Site } from './site.ts';
import type { VmName } from './vms.ts';

/** Defines and starts a VM without telling Minime. */
export async function startByHand(lab: Lab, host: string, vm: VmName, definition: string): Promise<void> {
  const start = 'file=$(mktemp) && cat >"$file" && virsh --quiet define "$file" && virsh --quiet start "$1"';
  await lab.exec(host, ['sh', '-c', start, 'sh', vm], { stdin: definition });
}

/** An admin starts VMs of a failed host: before the failover does, or because it does not. */
export function byHandTests(site: () => Site): void {
  describe('a VM of a failed host was started elsewhere by hand', () => {
    test('the failover leaves it alone and starts the others', async () => {
      const { lab } = site();
      await site().untilTried('db');
      const policy = { preferred: { db: 'n2' } } as const;
      await site().setPolicy(policy);
      const definition = await lab.exec('n1', ['virsh', 'dumpxml', '--inactive', 'web']);
      site().begin();
      await lab.kill('n1');
      await startByHand(lab, 'n3', 'web', definition);
      const record = await site().ended('failover', ['n1']);
      expect(site().vmIn(record, 'web')).toMatchObject({
        outcome: 'running-elsewhere',
        host: 'n3',
        attempts: [],
      });
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n2', web: 'n3' });
      await lab.boot('n1');
      await site().untilQuiet();
      const before = await site().expectExactlyOnce();
      const byHand = 'at 0s kill n1\nat 1s adopt web n3\nat 120s boot n1\nuntil 400s';
      const { real, embedded } = await compareWithEmbedded(site(), 'n1', byHand, {
        ...policy,
        placed: 'elsewhere',
      });
      expect(before).toMatchObject({ db: 'n2', web: 'n3' });
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ db: 'n1', web: 'n1', mail: 'n1' });
      expect(real).toEqual(embedded);
    });
  });
  describe('a failover leaves a VM down', () => {
    test('an admin starts it on a host of choice, and it is not started again at home', async () => {
      const { lab, clusterId, console: core, wanted } = site();
      const uuid = site().uuid('files');
      await site().setPolicy({ leaveDown: ['files'] });
      site().begin();
      await lab.kill('n3');
      const record = await site().ended('failover', ['n3']);
      expect(site().vmIn(record, 'files')).toMatchObject({ outcome: 'stays-down', attempts: [] });
      wanted.delete('files');
      await site().expectExactlyOnce();

      // The console keeps the last view of n3, and those of the others may lag behind the failover's record.
      const holder = async () =>
        (await core.snapshot()).hosts
          .flatMap(({ sections }) => sections.cluster?.quorumDisks ?? [])
          .find(({ home, mountedOn }) => home === 'n3' && mountedOn !== null && mountedOn !== 'n3')
          ?.mountedOn;
      await core.until('another host has the quorum disk of n3', async () => (await holder()) !== undefined);
      const node = await holder();
      if (typeof node !== 'string') throw new Error('No host has the quorum disk of n3.');
      const offer = await core.call('vm.startTargets', { clusterId, node, uuid });
      expect(offer).toMatchObject({ name: 'files', home: 'n3' });
      expect(offer.targets.filter(({ obstacle }) => obstacle === undefined).map(({ host }) => host)).toEqual([
        'n1',
        'n2',
      ]);
      const vms = [{ node, uuid, name: 'files', to: 'n2' }];
      const { operationId } = await core.call('vm.startOn', { clusterId, vms });
      expect((await core.finished(operationId)).error).toBeUndefined();
      wanted.add('files');
      expect(await site().expectExactlyOnce()).toMatchObject({ files: 'n2' });

      await lab.boot('n3');
      await site().untilQuiet();
      expect(await site().expectExactlyOnce()).toMatchObject({ files: 'n2' });
      await site().setPolicy();
      await site().failBack();
      expect(await site().expectExactlyOnce()).toMatchObject({ files: 'n3' });
    });
  });
}
