import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { version as older } from '../../../package.json' with { type: 'json' };
import type { Snapshot } from '../../../src/contract/console-api/consoleApi.ts';
import { hostPaths } from '../../../src/contract/host-api/manifest.ts';
import { needsUpdate } from '../../../src/ui/features/deploy/cluster/updates.ts';
import { applySnapshot } from '../../../src/ui/store/reduce.ts';
import { selectClusters } from '../../../src/ui/store/selectors/clusters.ts';
import { selectOpenProblems } from '../../../src/ui/store/selectors/problems/concerns.ts';
import { initialState } from '../../../src/ui/store/state.ts';
import { isHealthy } from '../../support/goodOrder.ts';
import { LabConsole } from '../../support/labConsole.ts';
import { endedFailover } from '../failover/ended.ts';
import { hostLogs } from '../hostLogs.ts';
import type { Lab } from '../lab.ts';
import { bootsOf, hostsRunning } from '../runningGuests.ts';
import { buildNewerVersion } from './newerVersion.ts';

const homes = { n1: ['db'], n2: ['web', 'mail'], n3: ['files'] };
const hostNames = Object.keys(homes);
const vmNames = Object.values(homes).flat();
/** SBD and Pacemaker wait for most of it, and a busy machine takes as long again. */
const returnMs = 240_000;
type Guests = Record<string, { host: string; boots: string[] }>;

/**
 * A newer console updates the host program of one host after the other. Meanwhile hosts of both versions fail, each
 * time with a host of the other version as owner of the failover.
 */
export function rollingUpdateTests(lab: () => Lab): void {
  describe.sequential('while the host program is updated', () => {
    let folder = '';
    let console_: LabConsole;
    let clusterId = '';
    let newer = '';

    beforeAll(async () => {
      folder = await mkdtemp(join(tmpdir(), 'minime-newer-'));
      const version = await buildNewerVersion(folder);
      newer = version.version;
      console_ = await LabConsole.open(lab(), version);
      await console_.addHosts();
      await console_.until('the hosts are healthy', (now) => isHealthy(now, hostNames.length));
      await console_.confirmMembers();
      clusterId = (await console_.view('n1')).sections.cluster?.id ?? '';
      for (const [host, vms] of Object.entries(homes)) {
        for (const name of vms) {
          await lab().addVm(host, { name });
          await lab().startVm(host, name);
        }
        const { operationId } = await console_.call('hosts.sync', {
          hostId: console_.hostIds.get(host) ?? '',
        });
        expect((await console_.finished(operationId)).state).toBe('done');
      }
    });
    const begun = Date.now();
    afterEach(async ({ task }) => {
      if (task.result?.state === 'fail') console.log(await hostLogs(lab(), begun));
    });
    afterAll(async () => {
      await console_?.close();
      await rm(folder, { recursive: true, force: true });
    });

    const versions = async (): Promise<(string | undefined)[]> => {
      const { hosts } = await console_.snapshot();
      return hosts.map(({ connection }) => connection.vmclVersion);
    };
    /** What the console tells an admin. Different versions are no error. */
    const shown = async (): Promise<{ errors: string[]; offersUpdate: boolean }> => {
      const state = applySnapshot(initialState(), await console_.snapshot());
      const errors = selectOpenProblems(state).filter(({ finding }) => finding.severity === 'error');
      return {
        errors: errors.map(({ finding }) => finding.title),
        offersUpdate: selectClusters(state).some((cluster) => needsUpdate(cluster)(state)),
      };
    };
    /** Each VM must run exactly once. */
    const guests = async (): Promise<Guests> => {
      const found = vmNames.map(async (vm) => {
        const [host, ...others] = await hostsRunning(lab(), vm);
        if (host === undefined || others.length > 0)
          throw new Error(`${vm} runs on ${host} ${others.join(' ')}`);
        return [vm, { host, boots: await bootsOf(lab(), vm) }] as const;
      });
      return Object.fromEntries(await Promise.all(found));
    };
    /**
     * Cuts the power of a host, at this moment. Its VMs must restart once on others, and all others must not
     * notice.
     */
    const lose = async (
      host: string,
      owner: string,
      moment: () => Promise<unknown> = () => Promise.resolve(),
    ): Promise<void> => {
      const before = await guests();
      const since = Date.now();
      await moment();
      await lab().kill(host);
      const record = await endedFailover(console_, clusterId, { kind: 'failover', failed: [host], since });
      expect(record.owners.map((each) => each.host)).toEqual([owner]);
      const restarted = (boots: string[]): Guests[string] => ({
        host: expect.any(String),
        boots: [...boots, expect.any(String)],
      });
      const expected = Object.entries(before).map(([vm, guest]) => [
        vm,
        guest.host === host ? restarted(guest.boots) : guest,
      ]);
      expect(await guests()).toEqual(Object.fromEntries(expected));
    };
    const comesBack = async (host: string): Promise<void> => {
      await lab().boot(host);
      await console_.until('all hosts are healthy', (now) => isHealthy(now, hostNames.length), returnMs);
    };

    test('an older host fails, and an updated one restarts its VMs', async () => {
      let operationId = '';
      // The program on n2 cannot be replaced while it is a mount point. Otherwise the update might be faster than the
      // power cut, which also removes the mount.
      await lab().exec('n2', ['mount', '--bind', hostPaths.program, hostPaths.program]);
      await lose('n2', 'n1', async () => {
        ({ operationId } = await console_.call('deploy.updateHostProgram', { clusterId }));
        await console_.until('n1 has the newer program', (now) => isBeingChecked(now, operationId, 'n1'));
      });
      const { state, error } = await console_.finished(operationId);
      expect([state, `${error?.host} ${error?.cause}`]).toEqual(['failed', expect.stringContaining('n2')]);
      await expect.poll(shown).toEqual({ errors: ['n2 failed'], offersUpdate: true });
      await comesBack('n2');
      await expect.poll(versions).toEqual([newer, older, older]);
      await expect.poll(shown).toEqual({ errors: [], offersUpdate: true });
    });

    test('an updated host fails, and an older one restarts its VMs', async () => {
      await lose('n1', 'n2');
      await expect.poll(shown).toEqual({ errors: ['n1 failed'], offersUpdate: true });
      await comesBack('n1');
    });

    test('all hosts have the newer program in the end', async () => {
      const before = await guests();
      const { operationId } = await console_.call('deploy.updateHostProgram', { clusterId });
      expect(await console_.finished(operationId)).toMatchObject({ state: 'done' });
      await expect.poll(versions).toEqual([newer, newer, newer]);
      expect(await guests()).toEqual(before);
      await expect.poll(shown).toEqual({ errors: [], offersUpdate: false });
    });
  });
}

/** True once the new program runs on the host, and the update checks whether the host is well. */
const isBeingChecked = ({ operations }: Snapshot, operationId: string, host: string): boolean =>
  operations
    .find(({ id }) => id === operationId)
    ?.steps.some(({ id, state }) => id === `${host}/program/health` && state !== 'waiting') === true;
