import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TestCore } from '../../electron/console/testing/testCore.ts';
import { launchInProcess } from './inProcess.ts';
import { patienceMs } from './startedSite.ts';

it('an embedded single host runs its VMs, leaves their autostart alone, and warns of nothing that needs a cluster', async () => {
  const dataFolder = await mkdtemp(join(tmpdir(), 'minime-embedded-'));
  const core = await TestCore.start({ dataFolder, launchEmbedded: launchInProcess });
  onTestFinished(async () => {
    await core.stop();
    await rm(dataFolder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  });
  await core.call('embedded.start', { hosts: 1, speed: 20 });
  const sections = async () => (await core.call('snapshot', {})).hosts[0]?.sections ?? {};
  const isUp = async () => {
    const { vms, failover, policy } = await sections();
    return (
      vms?.vms.filter(({ state }) => state === 'running').length === 12 &&
      failover?.rejoined === true &&
      policy?.policy != null
    );
  };
  await core.until(isUp, () => 'the VMs to run', patienceMs);
  const { cluster, policy, vms } = await sections();
  expect(cluster).toMatchObject({ alone: true, problems: [] });
  expect(policy?.problems).toEqual([]);
  expect(vms?.vms.filter(({ protection, startedByVmcl }) => !protection.alone || startedByVmcl)).toEqual([]);
}, 300_000);
