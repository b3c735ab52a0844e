import assert from 'node:assert/strict';
import type { Operation } from '../../../src/contract/console-api/operation.ts';
import type { DeploymentSpec } from '../../../src/contract/deployment/deployment.ts';
import { wizardDefaults } from '../../support/wizardDefaults.ts';
import { heartbeatAddress, hostNames, poisonPill } from './hardware.ts';
import type { Machines } from './machines.ts';
import { during, say } from './progress.ts';
import type { Site } from './site.ts';

export const sharedFolder = '/srv/vms';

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

const device = '/dev/watchdog';

/** With SBD on the watchdog, the quorum disks as files on NFS, and the wizard's timeouts. */
const specOf = ({ console: console_ }: Site): DeploymentSpec => ({
  clusterName: 'machines',
  hosts: hostNames.map((name) => ({
    hostId: console_.hostIds.get(name) ?? '',
    nodeName: name,
    linkAddresses: [heartbeatAddress(name)],
  })),
  ...wizardDefaults,
  quorumDisks: { kind: 'image', folder: sharedFolder, sizeMiB: 100 },
  fencing: {
    method: 'sbd-disk',
    devices: [poisonPill.device],
    watchdog: { device },
  },
  sharedFolders: [sharedFolder],
});

export async function untilEnded(
  site: Site,
  what: string,
  { operationId }: { operationId: string },
): Promise<Operation> {
  const operation = await site.until(`${what} has ended`, ({ operations }) =>
    operations.find(({ id, endedAt }) => id === operationId && endedAt !== undefined),
  );
  for (const { severity, title } of operation.findings) if (severity !== 'ok') say(`${severity}: ${title}`);
  return operation;
}

/** What the check says about NFS 4.2, NFS 3, and an export with root_squash: by folder, "ID: title remedy" of each finding. */
export async function checkOtherMounts(site: Site): Promise<(folder: string) => string> {
  const mount = `mount -o vers=3 nas:/export/old /srv/old && mount nas:/squashed /srv/squashed`;
  const onAll = (command: string) => Promise.all(hostNames.map((host) => site.machines[host].shell(command)));
  await during('the other exports are mounted', () => onAll(mount));
  const spec = { ...specOf(site), sharedFolders: [sharedFolder, '/srv/old', '/srv/squashed'] };
  const { findings } = await untilEnded(site, 'the check', await site.console.call('deploy.preflight', spec));
  await onAll('umount /srv/old /srv/squashed');
  return (folder) =>
    findings
      .filter(({ subject }) => subject === folder)
      .map(({ id, title, remedy = '' }) => `${id}: ${title} ${remedy}`)
      .join('\n');
}

export async function deploy(site: Site): Promise<void> {
  const spec = specOf(site);
  const facts = await during('the wizard has looked at the hosts', () =>
    site.console.call('deploy.facts', { hostIds: spec.hosts.map(({ hostId }) => hostId) }),
  );
  assert.deepEqual(facts.errors, []);
  assert.deepEqual(
    facts.hosts.map(({ watchdogs }) => watchdogs.includes(device)),
    [true, true],
  );
  assert.equal(facts.sharedFolders.find(({ path }) => path === sharedFolder)?.source, 'nas:/export/vms');
  await runDeployment(site, spec);
}

/** The hosts share no storage, and are fenced by their watchdogs alone. */
export const deployWithWitness = (site: Site): Promise<void> =>
  runDeployment(site, {
    ...specOf(site),
    sharedFolders: [],
    quorumDisks: { kind: 'copies' },
    fencing: { method: 'sbd-watchdog', watchdog: { device } },
    witness: { hostId: site.console.hostIds.get('nas') ?? '', address: '10.99.2.10' },
  });

async function runDeployment(site: Site, spec: DeploymentSpec): Promise<void> {
  const { state, error, findings } = await untilEnded(
    site,
    'the deployment',
    await site.console.call('deploy.run', { spec }),
  );
  const errors = findings.filter(({ severity }) => severity === 'error');
  assert.equal(state, 'done', JSON.stringify([error, errors]));
  await site.untilHealthy();
  assert.deepEqual(
    findings
      .filter(({ id }) => id === 'watchdog')
      .map(({ title }) => title)
      .toSorted(),
    hostNames.map((host) => `${host} has the watchdog ${device} (i6300ESB timer).`),
  );
}

/** Checks with the kernel that the watchdog counts down, and that it is SBD who feeds it. */
export async function expectWatched(machines: Machines): Promise<void> {
  for (const host of hostNames) {
    const watchdog = await machines[host].shell('cd /sys/class/watchdog/watchdog0 && cat state timeout');
    assert.equal(watchdog, 'active\n5');
    assert.equal(await machines[host].shell('ps -o comm= -p $(fuser /dev/watchdog 2>/dev/null)'), 'sbd');
  }
}
