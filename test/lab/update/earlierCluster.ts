import { expect } from 'vitest';
import type { BackupSettings } from '../../../src/contract/backups/backup.ts';
import { initialPolicy, type Policy } from '../../../src/contract/cluster/policy.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { isHealthy } from '../../support/goodOrder.ts';
import { stateOf, waitUntil } from '../../support/progress.ts';
import { wizardDefaults } from '../../support/wizardDefaults.ts';
import type { Lab } from '../lab.ts';
import { sharedMountPoint } from '../names.ts';
import { type EarlierRelease, openEarlierConsole } from './earlierRelease.ts';

export const homes = { n1: 'db', n2: 'web', n3: 'files' };
/** It has a copy of the program in root's home folder, which no update touches. */
export const backupMachine = 'n3';
const dayMs = 24 * 3600_000;

export interface EarlierCluster {
  clusterId: string;
  /** By name of the VM. */
  uuids: Record<string, string>;
  repositories: BackupSettings['repositories'];
}

/** The earlier release deploys the hosts, and sets a policy, notifications and backups. */
export async function deployEarlier(lab: Lab, earlier: EarlierRelease): Promise<EarlierCluster> {
  const old = await openEarlierConsole(lab, earlier);
  const state = async (): Promise<string> => {
    const { hosts, operations } = await old.snapshot();
    return stateOf({ hosts, operations });
  };
  /** That console knows nothing of how these tests watch for progress. */
  const watched = async <T>(what: string, work: Promise<T>): Promise<T> => {
    let isOver = false;
    const end = (): void => {
      isOver = true;
    };
    work.then(end, end);
    await waitUntil(what, () => isOver, { state, timerS: 120 });
    return await work;
  };
  try {
    await watched('the hosts are logged in', old.addHosts());
    const spec = { ...old.spec(), ...wizardDefaults };
    const plan = await watched('there is a plan', old.call('deploy.plan', spec));
    const { operationId } = await old.call('deploy.run', { spec, planId: plan.id });
    const { state: outcome, error } = await watched('it is deployed', old.finished(operationId, dayMs));
    expect({ outcome, error }).toEqual({ outcome: 'done' });
    await waitUntil('the hosts are healthy', async () => isHealthy(await old.snapshot(), 3), { state });
    const clusterId = (await old.view('n1')).sections.cluster?.id ?? '';

    const uuids: Record<string, string> = {};
    for (const [host, name] of Object.entries(homes)) {
      await lab.addVm(host, { name });
      await lab.startVm(host, name);
      uuids[name] = (await lab.exec(host, ['virsh', 'domuuid', name])).trim();
      await lab.exec(host, [hostPaths.command, 'sync']);
    }
    await old.call('policy.set', { clusterId, policy: policyFor(uuids.db ?? '') });
    const email = { to: ['root@localhost.localdomain'] };
    await old.call('notifications.set', { clusterId, settings: { email, webhook: null }, revision: 0 });

    const shared = `${sharedMountPoint}/backup`;
    await watched(
      'there is a repository',
      old.call('backups.look', { clusterId, folder: shared, make: true }),
    );
    const { address, sshPort: port } = lab.host(backupMachine);
    const machine = { address, port, user: 'root', identityFile: lab.sshKeyPath };
    const prepared = old.call('backups.prepareMachine', { clusterId, machine, folder: '/srv/outside' });
    const repositories = [
      { name: 'Shared', folder: shared },
      { name: 'Machine', folder: (await watched('the backup machine is set up', prepared)).folder },
    ];
    await old.call('backups.set', { clusterId, settings: { repositories, jobs: [job] }, revision: 0 });
    return { clusterId, uuids, repositories };
  } finally {
    await old.close();
  }
}

const policyFor = (first: string): Policy => ({
  ...initialPolicy,
  tiers: [{ name: 'Databases', vms: [first], readiness: { kind: 'started' } }, ...initialPolicy.tiers],
  thresholds: { ...initialPolicy.thresholds, cluster: { minFreeMemory: 2 ** 26, maxCpuPercent: 100 } },
  rules: { vms: { [first]: { preferredHosts: ['n3'] } }, groups: [] },
  failover: { ...initialPolicy.failover, startTimeoutS: 180 },
});

/** It matches no VM: the tests ask for each backup, so that they know all restore points. */
const job: BackupSettings['jobs'][number] = {
  ...{ name: 'Nightly', repository: 'Shared', limit: 0, verify: 'no' },
  vms: { kind: 'named', pattern: 'archive-*' },
  schedule: { days: [1, 2, 3, 4, 5], times: ['02:00'] },
  retention: { last: 20, days: 7, weeks: 0, months: 0, years: 0 },
};

export const retiredUnit = 'minime-retired.service';
export const retiredPath = `/etc/systemd/system/${retiredUnit}`;

/** Gives a host a running unit and lists it in the manifest, as if only the earlier release had it. */
export async function addRetiredUnit(lab: Lab, host: string): Promise<void> {
  const unit = '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n';
  await lab.exec(host, ['tee', retiredPath], { stdin: unit });
  await lab.exec(host, ['systemctl', 'enable', '--now', retiredUnit]);
  const manifest = JSON.parse(await lab.exec(host, ['cat', hostPaths.manifest])) as Record<string, unknown[]>;
  manifest.files?.push({ path: retiredPath, mode: '0644' });
  manifest.units?.push(retiredUnit);
  await lab.exec(host, ['tee', hostPaths.manifest], { stdin: JSON.stringify(manifest) });
}
