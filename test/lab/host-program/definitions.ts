import { describe, expect, test } from 'vitest';
import type { StoredDefinition } from '../../../src/contract/host-api/hostState.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { decodeDefinition } from '../../../src/host/cluster/quorum-disk/format.ts';
import { guestNvramPath } from '../guestXml.ts';
import type { LabCluster } from './labCluster.ts';

/** A name with everything that can break a command line, a file name or XML. */
export const weirdName = 'web "a" \u00dc & <b>';
const definitionPath = (uuid: string): string => `${hostPaths.quorumDisks}/n1/definitions/${uuid}.json`;

const stateOf = (cluster: LabCluster, uuid: string): StoredDefinition['state'] | undefined =>
  cluster.clients.n1.seen.quorumDisks?.disks
    .find(({ home }) => home === 'n1')
    ?.definitions.find((definition) => definition.uuid === uuid)?.state;
const vmOf = (cluster: LabCluster, name: string) =>
  cluster.clients.n1.seen.vms?.vms.find((vm) => vm.name === name);

/** Defines a VM with a difficult name, and leaves it saved. */
export function savesChanges(cluster: () => LabCluster): void {
  test('saves a VM with any name, and its NVRAM after a change', async () => {
    const { lab, clients, run, sh } = bound(cluster());
    await lab.addVm('n1', { name: weirdName, nvram: true });
    const uuid = await cluster().uuidOf('n1', weirdName);
    await clients.n1.until('the definition is saved', () => stateOf(cluster(), uuid) === 'current');

    await Promise.all([
      clients.n1.until('the VM runs', () => vmOf(cluster(), weirdName)?.state === 'running'),
      lab.startVm('n1', weirdName),
    ]);
    await lab.stopVm('n1', weirdName);
    await clients.n1.until('the VM is off', () => vmOf(cluster(), weirdName)?.state === 'shut-off');

    const nvram = guestNvramPath(weirdName);
    await sh('printf changed | dd of="$1" bs=1 seek=100 conv=notrunc status=none', nvram);
    await clients.n1.call('sync', {});
    const key = Buffer.from((await run('cat', hostPaths.clusterKey)).trim(), 'hex');
    const verdict = decodeDefinition(Buffer.from(await run('cat', definitionPath(uuid))), key);
    if (verdict.state !== 'good') throw new Error(verdict.cause);
    expect(verdict.definition).toMatchObject({ name: weirdName, host: 'n1' });
    expect(verdict.definition.content.nvram?.toString('base64')).toBe(
      (await run('base64', '--wrap=0', nvram)).trim(),
    );
  });
}

/** Uses n1 and the VM that `savesChanges` left behind. */
export function definitionTests(cluster: () => LabCluster): void {
  describe.concurrent('definitions', () => {
    test('that no other host could use are reported as unprotected', { concurrent: false }, async ({
      onTestFinished,
    }) => {
      const { lab, clients } = bound(cluster());
      await lab.addVm('n1', { name: 'local', disk: 'local' });
      onTestFinished(() => lab.guests.remove('n1', 'local'));
      const protection = () => vmOf(cluster(), 'local')?.protection;
      await clients.n1.until('the VM is there', () => protection() !== undefined);
      expect(protection()).toMatchObject({
        protected: false,
        findings: [{ id: 'vm-disk-local', host: 'n1', subject: 'local' }],
      });
      expect(vmOf(cluster(), weirdName)?.protection).toEqual({ protected: true, findings: [] });
    });

    test('that were tampered with are refused and replaced', { concurrent: false }, async ({
      onTestFinished,
    }) => {
      const { clients, run, sh } = bound(cluster());
      const problems = () =>
        clients.n1.seen.quorumDisks?.disks.flatMap((disk) => disk.problems.map(({ id }) => id)) ?? [];
      const uuid = await cluster().uuidOf('n1', weirdName);
      // Blocks syncs, which would repair the definition before the damage is seen.
      const lock = ['flock', '--exclusive', '/run/minime/sync.lock'];
      const hold = ['sh', '-c', 'touch /run/no-sync; exec sleep infinity'];
      await run('systemd-run', '--quiet', '--unit=no-sync', ...lock, ...hold);
      // Waits for the lock, because a sync that has already begun would repair it too.
      await run('sh', '-c', 'until [ -e /run/no-sync ]; do sleep 0.1; done');
      const release = () => run('systemctl', 'stop', 'no-sync');
      onTestFinished(async () => void (await release().catch(() => undefined)));
      await sh(`sed -i 's/"vcpus":1/"vcpus":2/' "$1"`, definitionPath(uuid));
      await clients.n1.until('the forgery is seen', () => stateOf(cluster(), uuid) === 'tampered');
      expect(problems()).toContain('definition-tampered');
      await release();
      expect(await clients.n1.call('sync', {})).toMatchObject({ problems: [] });
      await clients.n1.until(
        'it is replaced',
        () => stateOf(cluster(), uuid) === 'current' && problems().length === 0,
      );
    });

    test('survive storage that refuses every write', { concurrent: false }, async ({ onTestFinished }) => {
      const { lab, clients, run } = bound(cluster());
      const uuid = await cluster().uuidOf('n1', weirdName);
      const placement = () => clients.n1.seen.cluster?.quorumDisks.find(({ home }) => home === 'n1');
      onTestFinished(() => lab.mendDisk('qd-n1'));
      await lab.breakDisk('qd-n1');
      await clients.n1.until(
        'no host can mount the disk',
        () =>
          placement()?.state === 'failed' &&
          placement()?.mountedOn === null &&
          // Until then, the home host has only noticed the fault and has not released the disk yet.
          /quorum disk of n1 could not be mounted/.test(placement()?.failure ?? ''),
      );
      // Whether or not Pacemaker has released the disk by now, the sync must report nothing as saved or
      // removed.
      const failed = await clients.n1.call('sync', {});
      expect(failed).toMatchObject({ written: 0, removed: 0 });
      expect(failed.problems[0]?.id).toMatch(/^quorum-disk-/);
      await lab.mendDisk('qd-n1');
      await run('crm_resource', '--cleanup', '--resource', 'quorum-disk-n1');
      await clients.n1.until('the disk is at home', () => placement()?.mountedOn === 'n1');
      expect(await clients.n1.call('sync', {})).toMatchObject({ removed: 0, problems: [] });
      await clients.n1.until('nothing is lost', () => stateOf(cluster(), uuid) === 'current');
    });
  });
}

function bound(cluster: LabCluster) {
  return {
    lab: cluster.lab,
    clients: cluster.clients,
    run: (...argv: string[]) => cluster.run('n1', ...argv),
    sh: (script: string, ...args: string[]) => cluster.sh('n1', script, ...args),
  };
}
