import { afterAll, describe, expect, test } from 'vitest';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { waitUntil } from '../../support/progress.ts';
import type { LabCluster } from './labCluster.ts';

const disk = `${hostPaths.quorumDisks}/n2`;

/** What the host program does if its quorum disk fails. Uses n2. */
export function diskTests(cluster: () => LabCluster): void {
  const client = () => cluster().clients.n2;
  const run = (...argv: string[]) => cluster().run('n2', ...argv);
  const own = () => client().seen.quorumDisks?.disks.find(({ home }) => home === 'n2');
  const problems = () => own()?.problems.map(({ id }) => id) ?? [];
  /** Otherwise Pacemaker might repair the disk before we have looked at it. */
  const unmanaged = async (work: () => Promise<unknown>): Promise<void> => {
    const manage = (value: boolean) =>
      run(
        ...['crm_resource', '--resource', 'quorum-disk-n2', '--meta'],
        ...['--set-parameter', 'is-managed', '--parameter-value', String(value)],
      );
    await manage(false);
    try {
      await work();
    } finally {
      await manage(true);
    }
  };
  /** Retries, because a process may be writing to the disk. */
  const changeMount = (what: string, ...argv: string[]) =>
    waitUntil(what, async () => (await cluster().lab.run('n2', argv)).exitCode === 0);

  describe.concurrent('a quorum disk', () => {
    // Pacemaker keeps failures on record until they are cleaned up.
    afterAll(async () => void (await run('crm_resource', '--cleanup')));

    test('that is full keeps the old definitions', { concurrent: false }, async ({ onTestFinished }) => {
      const { lab } = cluster();
      await lab.addVm('n2', { name: 'early' });
      const early = await cluster().uuidOf('n2', 'early');
      const saved = () => own()?.definitions.find(({ uuid }) => uuid === early)?.state === 'current';
      await client().until('the first is saved', saved);
      // What it writes meanwhile would leave room when it is done.
      await client().call('sync', {});
      // Removes the old definitions first: otherwise the host would delete them to make room.
      await run('rm', '--recursive', '--force', `${disk}/removed`);
      const fill =
        'for size in 64k 1k; do dd if=/dev/zero of="$1.$size" bs=$size status=none 2>&1; sync; done';
      await cluster().sh('n2', fill, `${disk}/filler`);
      const empty = () => run('rm', '--force', `${disk}/filler.64k`, `${disk}/filler.1k`);
      onTestFinished(async () => void (await empty()));
      await lab.addVm('n2', { name: 'late', nvram: true });
      onTestFinished(() => lab.guests.remove('n2', 'late'));
      const report = await client().call('sync', {});
      expect(report.problems).toMatchObject([{ id: 'quorum-disk-full', severity: 'error', subject: 'late' }]);
      await client().until(
        'it is seen to be full, and that the sync failed for it',
        ({ quorumDisks }) =>
          problems().includes('quorum-disk-full') &&
          quorumDisks?.sync?.last?.problems[0]?.id === 'quorum-disk-full',
      );
      expect(saved()).toBe(true);
      await empty();
      expect(await client().call('sync', {})).toMatchObject({ problems: [] });
      expect(await client().call('quorumDisk.roundTrip', {})).toMatchObject({ ok: true });
    });

    test('that became read-only is reported, and remounted by Pacemaker', { concurrent: false }, async () => {
      await unmanaged(async () => {
        await changeMount('it is read-only', 'mount', '-o', 'remount,ro', disk);
        await client().until('it is seen to be read-only', () =>
          problems().includes('quorum-disk-read-only'),
        );
        expect(await client().call('quorumDisk.roundTrip', {})).toMatchObject({ ok: false });
      });
      await client().until('it can be written again', () => own()?.readOnly === false);
      expect(await client().call('quorumDisk.roundTrip', {})).toMatchObject({ ok: true });
    });

    test('that was unmounted is reported as missing, and remounted by Pacemaker', {
      concurrent: false,
    }, async () => {
      await unmanaged(async () => {
        await changeMount('it is unmounted', 'umount', disk);
        const report = await client().call('sync', {});
        expect(report).toMatchObject({
          written: 0,
          removed: 0,
          problems: [{ id: 'quorum-disk-not-here', severity: 'warning' }],
        });
        await client().until('it is seen to be gone', () => own() === undefined);
      });
      await client().until('it is there again', () => own()?.readOnly === false);
      expect(await client().call('sync', {})).toMatchObject({ problems: [] });
    });
  });
}
