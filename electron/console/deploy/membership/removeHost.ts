import { MinimeError } from '../../../../src/contract/errors.ts';
import { hostPaths, keptDisksFolder } from '../../../../src/contract/hostPaths.ts';
import { releaseLacksCommand } from '../../ssh/command/releaseLacksCommand.ts';
import type { ClusterRef, DeployContext, Node } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { executePlan } from '../execute/executePlan.ts';
import { probeOf } from '../facts/probe.ts';
import { withdrawalSteps } from '../plan/engine/configuration.ts';
import { prepare } from '../plan/plan.ts';
import { quorumDiskSource } from '../plan/quorumDisks.ts';
import { hasPledges } from '../plan/sharingNothing.ts';
import type { Step } from '../plan/step.ts';
import type { DeploymentRecord } from '../record.ts';
import { survey } from '../removal/installed.ts';
import { keepVmwareState } from '../removal/keepVmwareState.ts';
import { type RemoveOptions, type RemoveResult, stepsOf } from '../removal/removeCluster.ts';
import { requireDown } from '../removal/requireDown.ts';
import { wipeQuorumDisk } from '../removal/wipe.ts';
import { forgetDiskSteps, forgetDocumentsStep, forgetNodeSteps } from './forgetNode.ts';
import { membersOf, recordOf, withoutHost } from './members.ts';

const isStop = (step: Step): boolean => ['stop-resources', 'stop-engine', 'unmount'].includes(step.stage);

/**
 * Removes one host from a running cluster and cleans it up. Its VMs keep running. All other members must be
 * reachable. The host may be dead for good, as long as the cluster considers it down. Safe to repeat.
 */
export async function removeHost(
  cluster: ClusterRef,
  nodeName: string,
  context: DeployContext,
  options: RemoveOptions = {},
): Promise<RemoveResult> {
  const { signal } = context;
  const remaining = membersOf(cluster, context, (name) => name !== nodeName);
  const record = await recordOf(cluster, remaining, signal, nodeName);
  const spec = withoutHost(record.spec, nodeName);
  const [leader] = remaining;
  const fewest = spec.fencing.method === 'sbd-watchdog' ? 3 : 2;
  if (leader === undefined || spec.hosts.length < fewest) throw tooFew(nodeName, spec.hosts.length, fewest);
  const { installed } = await survey(cluster, context);
  const leaving = installed.find((host) => host.node.name === nodeName);
  // A host that is alive but not connected would keep running as a member, unaware of its removal.
  if (leaving === undefined) await requireDown(leader, nodeName, signal);

  // A reinstalled host answers, but has lost its VM definitions.
  const isLost = leaving?.existing.manifest === undefined;
  const own = isLost ? undefined : await stepsOf(leaving, context, { ...options, disarms: hasPledges(spec) });
  for (const node of remaining) await keepCopies(node, nodeName, signal);
  await keepVmwareState(leader, context);
  // First stop the host's resources, while it is still a member. Then remove the host itself, then what the
  // other members know about it.
  await execute(
    withdrawalSteps(leader, nodeName).filter((step) => !step.id.includes(`fence-${nodeName}`)),
    context,
  );
  await execute(own?.filter(isStop) ?? [], context);
  const plan = await prepare(spec, context);
  await executePlan(plan, context, (steps) => [
    ...steps,
    ...withdrawalSteps(leader, nodeName),
    ...forgetNodeSteps(remaining, nodeName),
    forgetDocumentsStep(leader, nodeName),
    ...(spec.quorumDisks.kind === 'copies' ? forgetDiskSteps(remaining, nodeName, isLost) : []),
  ]);
  await execute(cleaningSteps(leader, nodeName, [record, leaving?.existing.record], own), context);
  if (leaving === undefined) reportNotCleaned(nodeName, context);
  if (isLost && record.spec.hosts.some((host) => host.nodeName === nodeName))
    reportKeptDisk(record, nodeName, context);
  return { unreachable: leaving === undefined ? [nodeName] : [] };
}

/** The majority that has stored a change may include the host that leaves. */
async function keepCopies({ name, remote }: Node, leaving: string, signal: AbortSignal): Promise<void> {
  const { code, stderr } = await probeOf(remote, signal).exec(
    hostPaths.command,
    'keep-copies',
    '--without',
    leaving,
  );
  // 127: it has no host program yet, which this removal installs.
  if (code === 0 || releaseLacksCommand(stderr) || code === 127) return;
  throw new MinimeError({
    kind: 'tool-failed',
    host: name,
    message: `${leaving} cannot leave yet: ${name} could not fetch what the other hosts know of the VMs.`,
    cause: stderr.trim().slice(0, 1000),
    remedy: 'Fix the cause, and try again.',
  });
}

/**
 * What is cleaned after the host has left. `own`: the steps for the host itself, undefined if it cannot be
 * reached or was reinstalled. Its quorum disk is kept then: it may hold the only definitions of VMs that were off, or that no
 * other host could start. `records`: that of the cluster, and that of the host. After an interrupted removal,
 * only the host itself may still have a record of the disk.
 */
export function cleaningSteps(
  leader: Node,
  nodeName: string,
  records: readonly (DeploymentRecord | undefined)[],
  own: readonly Step[] | undefined,
): Step[] {
  if (own === undefined) return [];
  const record = records.find((one) => one?.spec.hosts.some((host) => host.nodeName === nodeName));
  return [
    ...(record === undefined || record.spec.quorumDisks.kind === 'copies'
      ? []
      : [wipeQuorumDisk(leader, record, nodeName)]),
    ...own.filter((step) => !isStop(step)),
  ];
}

function reportNotCleaned(nodeName: string, { reporter }: DeployContext): void {
  reporter.finding({
    id: 'host-not-cleaned',
    severity: 'warning',
    host: nodeName,
    title: `${nodeName} was taken out of the cluster but could not be cleaned.`,
    cause: 'It cannot be reached.',
    remedy:
      'Remove it from Minime. Before you use it again, reinstall it: it does not know that it was removed.',
  });
}

function reportKeptDisk({ spec }: DeploymentRecord, nodeName: string, { reporter }: DeployContext): void {
  const open =
    spec.quorumDisks.kind === 'copies'
      ? `look in ${hostPaths.state}/${keptDisksFolder}/${nodeName} on the other hosts (damaged files are in “unchecked”, and “missing.txt” names those that a host lacks)`
      : `mount ${quorumDiskSource(spec, nodeName)} read-only`;
  reporter.finding({
    id: 'quorum-disk-kept',
    severity: 'warning',
    host: nodeName,
    title: `The quorum disk of ${nodeName} was kept.`,
    cause: `VMs of ${nodeName} that were off, or that no other host could start, may be defined only there.`,
    remedy: `If you miss a VM, ${open}: the folder “definitions” has a file for each. Otherwise erase it.`,
  });
}

/**
 * With a watchdog alone, SBD resets one of two hosts as soon as it does not see the other
 * (`sbd_cpg_membership_health_update` in sbd-cluster.c).
 */
function tooFew(nodeName: string, left: number, fewest: number): MinimeError {
  const alone = fewest > 2;
  return new MinimeError({
    kind: 'invalid-input',
    host: nodeName,
    message: `Without ${nodeName} only ${left === 1 ? 'one host' : `${left} hosts`} would be left.`,
    cause: `A cluster ${alone ? 'without a poison-pill disk or fence agent ' : ''}has at least ${fewest} hosts.`,
    remedy: alone
      ? 'Add another host first, or remove the cluster and deploy it with other fencing.'
      : 'Use “Remove cluster” instead.',
  });
}
