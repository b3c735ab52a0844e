import { type ClusterRef, type DeployContext, unreachable as notReached } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { mountsOf } from '../facts/hostStorage.ts';
import { probeOf } from '../facts/probe.ts';
import { installedDriver } from '../facts/watchdogs.ts';
import { aloneFiles } from '../hostFiles.ts';
import { quorumDiskSource } from '../plan/quorumDisks.ts';
import type { Step } from '../plan/step.ts';
import { guardSteps } from './guards.ts';
import { type Installed, survey } from './installed.ts';
import { planPurge } from './purge.ts';
import { requireDown } from './requireDown.ts';
import { servesBackups } from './servedBackups.ts';
import {
  cleanSteps,
  heartbeatSteps,
  leaveEngineSteps,
  quiesceSteps,
  stopSteps,
  unloadSteps,
  unmountBackupSteps,
  unmountSteps,
} from './steps.ts';
import { mustHaveCopiedDisks } from './unfinishedRestores.ts';
import { wipePoisonPills, wipeQuorumDisk } from './wipe.ts';

export interface RemoveOptions {
  /** Keeps the packages that deployment installed. Default: false. */
  keepPackages?: boolean;
  /** The node that only leaves the engine. It keeps the program, the key, the settings and the history. */
  continuesAlone?: string;
  /** True if other hosts go on, and rely on the pledge of the one that leaves. */
  disarms?: boolean;
  /** Runs once nothing speaks against the removal, while the cluster still works. */
  first?: () => Promise<void>;
}

export interface RemoveResult {
  /** Node names of unreachable hosts, which still have everything installed. */
  unreachable: string[];
}

/**
 * Removes a cluster from all reachable hosts. Its VMs keep running. Quorum disks and poison-pill disks are
 * erased only if every host is reachable, since a missing one may still be using them. Safe to repeat. Throws
 * `unreachable` if no host is reachable, and `conflict` if a missing host is running and would be reset.
 */
export async function removeCluster(
  cluster: ClusterRef,
  context: DeployContext,
  options: RemoveOptions = {},
): Promise<RemoveResult> {
  const { installed, unreachable } = await survey(cluster, context);
  if (installed.length === 0) throw notReached(unreachable.map(({ nodeName }) => nodeName).join(', '));
  const hosts = installed.filter((host) => host.existing.manifest !== undefined);
  const running = hosts.find((host) => host.existing.pacemakerRunning);
  const record = hosts.find((host) => host.existing.record !== undefined)?.existing.record;
  // The console may not know all hosts of the cluster, and one of them may be using its disks.
  const unknown = (record?.spec.hosts ?? []).filter(
    ({ nodeName }) => !cluster.members.some((member) => member.nodeName === nodeName),
  );
  const missing = [...unreachable, ...unknown].map(({ nodeName }) => nodeName);
  // Without a poison-pill disk, a host that loses quorum is reset by its watchdog, with all its VMs. Pacemaker's
  // maintenance mode does not prevent that (`compute_status` in sbd-pacemaker.c).
  if (running !== undefined && record?.spec.fencing.method === 'sbd-watchdog') {
    // A host that the others have lost does not lose quorum by this.
    for (const nodeName of missing) await requireDown(running.node, nodeName, context.signal, false);
  }
  for (const nodeName of missing) {
    context.reporter.finding({
      id: 'host-not-removed',
      severity: 'warning',
      host: nodeName,
      title: `${nodeName} cannot be reached and still has its part of the cluster.`,
      cause: 'Its quorum disk and the poison-pill disks were left as they are, because it may be using them.',
      remedy: 'Remove the cluster again when this host can be reached.',
    });
  }
  const steps: Step[] = [];
  if (running !== undefined) steps.push(...quiesceSteps(running.node));
  for (const host of hosts) steps.push(...(await stepsOf(host, context, options)));
  const leader = hosts[0]?.node;
  if (missing.length === 0 && record !== undefined && leader !== undefined) {
    const names = record.spec.hosts.map((host) => host.nodeName);
    if (record.spec.quorumDisks.kind !== 'copies')
      steps.push(...names.map((name) => wipeQuorumDisk(leader, record, name)));
    steps.push(
      ...wipePoisonPills(leader, record.spec, Object.keys(record.nodeIds), (one) =>
        context.reporter.finding(one),
      ),
    );
  }
  await options.first?.();
  await execute(steps, context);
  return { unreachable: missing };
}

/** The steps that stop, unmount and clean one host. */
export async function stepsOf(
  host: Installed,
  context: DeployContext,
  options: RemoveOptions,
): Promise<Step[]> {
  const { node, existing, distribution } = host;
  const { manifest, hostConfig, record } = existing;
  if (manifest === undefined) return [];
  const recorded = record?.spec.hosts.map(({ nodeName: home }) => ({
    home,
    source: quorumDiskSource(record.spec, home),
  }));
  const stays = options.continuesAlone === node.name;
  const probe = probeOf(node.remote, context.signal);
  if (!stays) await mustHaveCopiedDisks(node, probe);
  const keepsNode = !stays && (await servesBackups(node, context));
  const packages = options.keepPackages === true || keepsNode ? [] : manifest.packages;
  const driver = await installedDriver(probe);
  return [
    ...stopSteps(node, manifest.units, stays, options.disarms),
    ...unmountSteps(node, hostConfig?.quorumDisks ?? recorded ?? []),
    ...unmountBackupSteps(node, await mountsOf(probe)),
    ...heartbeatSteps(node, hostConfig),
    ...unloadSteps(node, driver),
    ...(await guardSteps(node, probe, stays)),
    ...(stays
      ? leaveEngineSteps(node, manifest, aloneFiles(context.resources))
      : cleanSteps(node, manifest, await planPurge(node, distribution, packages, context), keepsNode)),
  ];
}
