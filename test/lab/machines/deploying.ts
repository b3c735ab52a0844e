import assert from 'node:assert/strict';
import type { DeploymentSpec } from '../../../src/contract/deployment/deployment.ts';
import { heartbeatAddress, hostNames, poisonPill } from './hardware.ts';
import type { Machines } from './machines.ts';
import { during, say } from './progress.ts';
import type { Site } from './site.ts';

export const sharedFolder = '/srv/vms';
/** Longer than the wizard's defaults, since an emulated host may stand still for seconds. */
export const times = { tokenMs: 15_000, watchdogS: 20 };

export async function boot(machines: Machines): Promise<void> {
  for (const name of ['nas', ...hostNames] as const) await machines[name].switchOn();
  await machines.nas.untilUp();
  for (const host of hostNames) await machines[host].untilUp('multi-user.target');
}

/** Checks what sets these hosts apart from containers. */
export async function expectWholeMachines(machines: Machines): Promise<void> {
  for (const host of hostNames) {
    const machine = machines[host];
    assert.match(await machine.shell('uname --kernel-release'), /deb13.*-amd64$/);
    assert.equal(await machine.shell('cat /sys/module/apparmor/parameters/enabled'), 'Y');
    assert.equal(await machine.shell('cat /sys/class/watchdog/*/identity'), 'i6300ESB timer');
    const mount = await machine.shell(`findmnt --raw --noheadings --output FSTYPE,SOURCE ${sharedFolder}`);
    assert.equal(mount, 'nfs4 nas:/export/vms');
  }
}

/** Deploys with SBD on the watchdog, and with the quorum disks as files on NFS. */
export async function deploy(site: Site): Promise<void> {
  const { console: console_ } = site;
  const hosts = hostNames.map((name) => ({
    hostId: console_.hostIds.get(name) ?? '',
    nodeName: name,
    linkAddresses: [heartbeatAddress(name)],
  }));
  const facts = await during('the wizard has looked at the hosts', () =>
    console_.call('deploy.facts', { hostIds: hosts.map(({ hostId }) => hostId) }),
  );
  const device = '/dev/watchdog';
  assert.deepEqual(facts.errors, []);
  assert.deepEqual(
    facts.hosts.map(({ watchdogs }) => watchdogs.includes(device)),
    [true, true],
  );
  assert.equal(facts.sharedFolders.find(({ path }) => path === sharedFolder)?.source, 'nas:/export/vms');

  const { tokenMs, watchdogS } = times;
  const spec: DeploymentSpec = {
    clusterName: 'machines',
    hosts,
    transport: { kind: 'knet' },
    tokenMs,
    quorumDisks: { kind: 'image', folder: sharedFolder, sizeMiB: 100 },
    fencing: { method: 'sbd-disk', devices: [poisonPill.device], watchdog: { device }, watchdogS },
    sharedFolders: [sharedFolder],
  };
  const { operationId } = await console_.call('deploy.run', { spec });
  const { state, error, findings } = await site.until('the deployment has ended', ({ operations }) =>
    operations.find(({ id, endedAt }) => id === operationId && endedAt !== undefined),
  );
  for (const { severity, title } of findings) if (severity !== 'ok') say(`${severity}: ${title}`);
  assert.equal(state, 'done', JSON.stringify(error));
  await site.untilHealthy();
}

/** Checks with the kernel that the watchdog counts down, and that it is SBD who feeds it. */
export async function expectWatched(machines: Machines): Promise<void> {
  for (const host of hostNames) {
    const watchdog = await machines[host].shell('cd /sys/class/watchdog/watchdog0 && cat state timeout');
    assert.equal(watchdog, `active\n${times.watchdogS}`);
    assert.equal(await machines[host].shell('ps -o comm= -p $(fuser /dev/watchdog 2>/dev/null)'), 'sbd');
  }
}
