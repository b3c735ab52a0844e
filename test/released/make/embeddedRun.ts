import type { TestCore } from '../../../electron/console/testing/testCore.ts';
import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import type {
  CallInput,
  ConsoleCallName,
  HostView,
  Snapshot,
} from '../../../src/contract/console-api/consoleApi.ts';
import type { DeploymentSpec } from '../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { isHealthy } from '../../support/goodOrder.ts';
import { seen, startConsole, succeeded } from '../embeddedConsole.ts';

/** Embedded hosts send nothing. */
export const webhookUrl = 'https://chat.invalid/throw-away';

export interface EmbeddedRun {
  cluster: { id: string; name: string };
  failover: FailoverRecord;
  /** The host that restarted the VMs of the failed one. */
  owner: string;
  /** What that host reported at the end. */
  sections: HostView['sections'];
}

/**
 * Deploys a cluster on bare embedded hosts, changes all its settings, and cuts the power of one host. Closes the
 * console then, and leaves all files in `dataFolder`.
 */
export async function runEmbedded(dataFolder: string, hostProgram: string): Promise<EmbeddedRun> {
  const core = await startConsole(dataFolder, hostProgram);
  try {
    await core.call('settings.set', { theme: 'dark', tourSeen: true });
    const clusterId = await deploy(core);
    await configure(core, clusterId);
    const { hosts } = await seen(core, 'saved definitions', (now) => (areSaved(now) ? now : undefined));
    const failed = hosts[0]?.sections.system?.nodeName ?? '';
    await core.call('embedded.act', { action: { kind: 'kill-host', host: failed } });
    const { id } = await seen(core, 'the end of the failover', ({ hosts: views }) =>
      views
        .flatMap(({ sections }) => sections.history?.failovers ?? [])
        .find(({ kind, ended }) => kind === 'failover' && ended !== undefined),
    );
    const { record: failover } = await core.call('history.get', { clusterId, id });
    const owner = failover.owners.at(-1)?.host ?? '';
    const { sections } = await seen(core, 'the owner', ({ hosts: views }) =>
      views.find((view) => view.sections.system?.nodeName === owner),
    );
    return { cluster: { id: clusterId, name: 'office' }, failover, owner, sections };
  } finally {
    await core.stop();
  }
}

const areSaved = ({ hosts }: Snapshot): boolean =>
  hosts.every(({ sections }) =>
    sections.quorumDisks?.disks.some(({ definitions, lastSyncAt }) => definitions.length > 0 && lastSyncAt),
  );

async function deploy(core: TestCore): Promise<string> {
  await core.call('embedded.start', { hosts: 3, speed: 10, bare: true });
  const hostIds = await seen(core, 'bare hosts', ({ hosts }) =>
    hosts.filter(({ connection }) => connection.state === 'bare').length === 3
      ? hosts.map(({ entry }) => entry.id)
      : undefined,
  );
  const { hosts, sharedFolders } = await core.call('deploy.facts', { hostIds });
  const spec: DeploymentSpec = {
    clusterName: 'office',
    hosts: hosts.map(({ hostId, hostname, addresses }) => ({
      ...{ hostId, nodeName: hostname },
      linkAddresses: addresses.map(({ address }) => address),
    })),
    ...{ transport: { kind: 'knet' }, tokenMs: 3000 },
    quorumDisks: { kind: 'image', folder: sharedFolders[0]?.path ?? '', sizeMiB: 100 },
    fencing: {
      method: 'sbd-disk',
      devices: hosts[0]?.blockDevices.map(({ path }) => path) ?? [],
      watchdog: { device: hosts[0]?.watchdogs[0] ?? '' },
    },
    sharedFolders: sharedFolders.map(({ path }) => path),
  };
  const { id: planId } = await core.call('deploy.plan', spec);
  await succeeded(core, await core.call('deploy.run', { spec, planId }));
  return await seen(core, 'a healthy cluster', (now) =>
    isHealthy(now, 3) ? now.hosts[0]?.sections.cluster?.id : undefined,
  );
}

/** The console renews its sessions after a deployment, which may cut a call off, before or after it took effect. */
async function set<K extends ConsoleCallName>(core: TestCore, name: K, input: CallInput<K>): Promise<void> {
  let result = await core.try(name, input);
  if (!result.ok && result.error.kind === 'unreachable') {
    await seen(core, 'a healthy cluster', (now) => (isHealthy(now, 3) ? now : undefined));
    result = await core.try(name, input);
    if (!result.ok && result.error.kind === 'conflict') return;
  }
  if (!result.ok) throw new MinimeError(result.error);
}

async function configure(core: TestCore, clusterId: string): Promise<void> {
  const [first, second, third] = await seen(core, 'VMs', ({ embedded }) =>
    (embedded?.vms.length ?? 0) >= 3 ? embedded?.vms : undefined,
  );
  if (first === undefined || second === undefined || third === undefined) throw new Error('There are VMs.');
  const revision = await seen(core, 'the policy', ({ hosts }) => {
    const policy = hosts[0]?.sections.policy?.policy;
    return policy === null ? 0 : policy?.revision;
  });
  await set(core, 'policy.set', {
    clusterId,
    policy: {
      ...{ ...initialPolicy, revision },
      tiers: [
        { name: 'Größe "1"', vms: [first.uuid], readiness: { kind: 'delay', seconds: 1 } },
        ...initialPolicy.tiers,
      ],
      rules: {
        vms: { [second.uuid]: { preferredHosts: ['embedded-3'] } },
        groups: [{ name: 'Apart', kind: 'keep-apart-if-possible', vms: [first.uuid, third.uuid] }],
      },
    },
  });
  const settings = { email: { to: ['admin@example.org'] }, webhook: { url: webhookUrl } };
  await set(core, 'notifications.set', { clusterId, settings, revision: 0 });
  const problems = [
    { problem: 'fencing-never-tested||', title: 'Not tested.', severity: 'warning' } as const,
  ];
  await set(core, 'problems.acknowledge', { clusterId, problems });
  const folder = '/shared/backup';
  await set(core, 'backups.look', { clusterId, folder, make: true });
  await set(core, 'backups.set', {
    ...{ clusterId, revision: 0 },
    settings: {
      repositories: [{ name: 'Main', folder }],
      jobs: [
        {
          ...{ name: 'Nightly', repository: 'Main', limit: 100, verify: 'blocks' },
          vms: { kind: 'only', vms: [second.uuid] },
          schedule: { days: [1, 2, 3, 4, 5], times: ['02:00'] },
          retention: { last: 3, days: 7, weeks: 4, months: 0, years: 0 },
        },
      ],
    },
  });
}
