import { randomBytes } from 'node:crypto';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { type HostConfig, isAlone, type Manifest } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { libvirtControl } from '../../../../src/provision/libvirtDaemons.ts';
import type { DeployContext, Node } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { testPath } from '../facts/answers.ts';
import { existingCluster } from '../facts/existingCluster.ts';
import { refuseForeign } from '../facts/foreignCluster.ts';
import { describeDistribution } from '../facts/osRelease.ts';
import { type Probe, probeOf } from '../facts/probe.ts';
import { ALONE_UNITS, aloneFiles, TMPFILES } from '../hostFiles.ts';
import { clusterIdFor } from '../identity.ts';
import { confinementOf, confinementSteps } from '../plan/confinement/confinement.ts';
import { listedFiles, manifestFile, resourceFiles } from '../plan/files.ts';
import { refuseDowngrade } from '../plan/plan.ts';
import { agentSteps } from '../plan/program.ts';
import { commandStep, type PlannedFile, type Step } from '../plan/step.ts';
import { installSteps, manifestSteps } from '../plan/steps.ts';
import { withVmcl } from '../verify/vmclSession.ts';
import { alonePackages } from './alonePackages.ts';

const READY_MS = 30_000;

/** The name of a host that is alone, for Minime and for a cluster that it may grow into. */
export const nodeNameFor = (hostname: string): string =>
  (hostname.trim().split('.')[0] ?? '')
    .replace(/[^a-z0-9]+/gi, '-')
    .slice(0, 63)
    .replace(/^-|-$/g, '') || 'host';

/**
 * Installs the host program and its agent on one host, without Corosync, Pacemaker or fencing. Also updates and repairs
 * such a host. Throws `conflict` if it is in a cluster, unless it `wasMember` and has just left the engine.
 */
export async function setUpAlone(
  node: Node,
  context: DeployContext,
  { wasMember = false } = {},
): Promise<void> {
  const { signal, resources } = context;
  const probe = probeOf(node.remote, signal);
  const [release, machineId, existing] = await Promise.all([
    probe.text('/etc/os-release').then((text) => describeDistribution(text ?? '')),
    probe.text('/etc/machine-id'),
    existingCluster(probe),
  ]);
  const before = wasMember || isAlone(existing.hostConfig) ? existing.hostConfig : undefined;
  const clusterId = before?.clusterId ?? clusterIdFor(node.name, [(machineId ?? '').trim()]);
  refuseDowngrade(node.name, existing, resources.version);
  refuseForeign(node.name, existing, { clusterId });
  await mustHaveLibvirt(probe);
  const packages = await alonePackages(node, release, context);

  const config: HostConfig = {
    format: 1,
    clusterId,
    clusterName: before?.clusterName ?? node.name,
    nodeName: node.name,
    quorumDisks: [],
    fencing: { method: 'none', devices: [] },
  };
  const shown = `${JSON.stringify(config, null, 2)}\n`;
  const key =
    existing.manifest?.clusterId === clusterId
      ? await node.remote.readFile(hostPaths.clusterKey, { signal })
      : null;
  const files: PlannedFile[] = [
    {
      title: 'Write the key that restore points are signed with',
      path: hostPaths.clusterKey,
      mode: '0600',
      bytes: key ?? Buffer.from(`${randomBytes(32).toString('hex')}\n`),
      shown: null,
    },
    {
      title: 'Write what this host knows of itself',
      path: hostPaths.hostConfig,
      mode: '0600',
      bytes: Buffer.from(shown),
      shown,
    },
    ...resourceFiles({ ...resources, files: aloneFiles(resources) }),
  ];
  const manifest: Manifest = {
    format: 1,
    clusterId,
    vmclVersion: resources.version,
    writtenAt: Date.now(),
    files: listedFiles(files),
    packages: [...new Set([...(existing.manifest?.packages ?? []), ...packages.added])].toSorted(),
    units: [...ALONE_UNITS],
  };
  const tmpfiles = commandStep(node, 'files', 'tmpfiles', 'Make the folders for state', {
    argv: ['systemd-tmpfiles', '--create', TMPFILES],
    done: () => testPath(probe, '-e', '/run/minime/booted'),
  });
  await execute(
    [
      ...manifestSteps({ node }, manifestFile(manifest)),
      ...packages.steps,
      ...installSteps(node, files, tmpfiles),
      ...confinementSteps(node, await confinementOf(probe), ALONE_UNITS),
      ...agentSteps(node, ALONE_UNITS),
      readyStep(node, context),
    ],
    context,
  );
}

async function mustHaveLibvirt(probe: Probe): Promise<void> {
  const { code, stderr } = await probe.exec('virsh', '--connect', 'qemu:///system', 'version');
  if (code === 0) return;
  throw new MinimeError({
    kind: 'unsupported',
    host: probe.label,
    message: `libvirt does not answer on ${probe.label}, so nothing was installed.`,
    remedy: `Install libvirt with virsh and QEMU, and start it: ${libvirtControl('start')}.`,
    details: stderr,
  });
}

function readyStep(node: Node, { resources, signal }: DeployContext): Step {
  const isReady = (): Promise<boolean> =>
    withVmcl(node, resources.version, signal, async (client) => {
      const { sections } = await client.call('status', {}, { signal, timeoutMs: READY_MS });
      return sections.cluster?.alone === true && sections.quorumDisks?.sync?.last !== undefined;
    });
  return commandStep(node, 'program', 'health', `See that the agent of ${node.name} works`, {
    argv: [hostPaths.command, 'version'],
    done: () => isReady().catch(() => false),
    wait: {
      timeoutMs: READY_MS,
      pending: async () => 'See journalctl --unit minime-agent.',
    },
  });
}
