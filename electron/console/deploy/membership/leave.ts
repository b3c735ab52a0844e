import { hostPaths, keptDisksFolder } from '../../../../src/contract/hostPaths.ts';
import type { DeployContext, Node } from '../context.ts';
import { quorumDiskSource } from '../plan/quorumDisks.ts';
import type { Step } from '../plan/step.ts';
import type { Intent } from '../record.ts';
import { survey } from '../removal/installed.ts';
import { type RemoveOptions, stepsOf } from '../removal/removeCluster.ts';
import { wipeQuorumDisk } from '../removal/wipe.ts';
import { forgetDiskSteps } from './forgetNode.ts';
import { nodesIn, type Situation } from './situation.ts';

/*
 * What becomes of a host that leaves, and of its quorum disk:
 *
 * | the host | a successor has its name | its quorum disk |
 * |---|---|---|
 * | is reached | | is erased. The host has its VMs, and no other may start them |
 * | is lost | no | is put aside. It may hold the only definitions of VMs that were not restarted |
 * | is lost | yes | passes to the successor, as to a host that was reinstalled |
 */

type Entry = Intent['leaving'][number];

const isStop = (step: Step): boolean => ['stop-resources', 'stop-engine', 'unmount'].includes(step.stage);

export interface LeaverSteps {
  stop: Step[];
  clean: Step[];
}

/** The steps on the hosts that leave. Rejects if one of them still needs Minime. */
export async function leaverSteps(
  { clusterId, leaving }: Situation,
  context: DeployContext,
  options: RemoveOptions,
): Promise<LeaverSteps> {
  const members = leaving.flatMap(({ nodeName, installed }) =>
    installed === undefined ? [] : { nodeName, hostId: installed.node.hostId },
  );
  // The manifest may have grown since the change began.
  const { installed } = await survey({ clusterId, members }, context);
  const steps = (await Promise.all(installed.map((host) => stepsOf(host, context, options)))).flat();
  return { stop: steps.filter(isStop), clean: steps.filter((step) => !isStop(step)) };
}

const hasSuccessor = ({ nodeName }: Entry, { after }: Intent): boolean =>
  after.hosts.some((host) => host.nodeName === nodeName);

/** The steps on the remaining hosts, once those that leave no longer use their quorum disks. */
export function diskSteps({ clusterId, intent, remaining }: Situation): Step[] {
  const nodes = nodesIn(remaining);
  const leader: Node = remaining[0].node;
  return intent.leaving.flatMap((entry) => {
    const { nodeName, quorumDisks, keepsDisk = false, hasLeft } = entry;
    if (hasLeft === true || (keepsDisk && hasSuccessor(entry, intent))) return [];
    if (quorumDisks.kind === 'copies') return forgetDiskSteps(nodes, nodeName, keepsDisk);
    // An earlier release recorded no intent, so its interrupted removal may have dropped the device.
    const isUnknown = quorumDisks.kind === 'device' && quorumDisks.devices[nodeName] === undefined;
    return keepsDisk || isUnknown
      ? []
      : wipeQuorumDisk(leader, { clusterId, spec: { quorumDisks } }, nodeName);
  });
}

export function reportLeavers({ intent, leaving, after }: Situation, context: DeployContext): void {
  for (const { nodeName: host, hostId = '', state } of leaving) {
    const isReinstalled = context.hosts.has(hostId);
    if (state === 'lost' && !isReinstalled)
      context.reporter.finding({
        id: 'host-not-cleaned',
        severity: 'warning',
        host,
        title: `${after.hosts.some(({ nodeName }) => nodeName === host) ? 'The old ' : ''}${host} was taken out of the cluster but could not be cleaned.`,
        cause: 'It cannot be reached.',
        remedy:
          'Remove it from Minime. Before you use it again, reinstall it: it does not know that it was removed.',
      });
    const entry = intent.leaving.find(({ nodeName }) => nodeName === host);
    if (entry?.keepsDisk === true && !hasSuccessor(entry, intent)) reportKeptDisk(entry, context);
  }
}

function reportKeptDisk({ nodeName, quorumDisks }: Entry, { reporter }: DeployContext): void {
  if (quorumDisks.kind === 'device' && quorumDisks.devices[nodeName] === undefined) return;
  const open =
    quorumDisks.kind === 'copies'
      ? `look in ${hostPaths.state}/${keptDisksFolder}/${nodeName} on the other hosts (damaged files are in “unchecked”, and “missing.txt” names those that a host lacks)`
      : `mount ${quorumDiskSource({ quorumDisks }, nodeName)} read-only`;
  reporter.finding({
    id: 'quorum-disk-kept',
    severity: 'warning',
    host: nodeName,
    title: `The quorum disk of ${nodeName} was kept.`,
    cause: `VMs of ${nodeName} that were off, or that no other host could start, may be defined only there.`,
    remedy: `If you miss a VM, ${open}: the folder “definitions” has a file for each. Otherwise erase it.`,
  });
}
