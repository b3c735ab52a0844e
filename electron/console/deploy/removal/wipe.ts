import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { toErrorInfo } from '../../../../src/contract/errors.ts';
import { type Finding } from '../../../../src/contract/finding.ts';
import type { Node } from '../context.ts';
import type { Probe } from '../facts/probe.ts';
import { SBD_AREA } from '../facts/sbdHeader.ts';
import { quorumDiskContent, quorumDiskSource } from '../plan/quorumDisks.ts';
import { foreignSlots, poisonPillContent } from '../plan/sbd/poisonPill.ts';
import { commandStep, type Step } from '../plan/step.ts';

/** Erases the identity of a quorum disk if it belongs to this cluster. Leaves any other disk alone. */
export function wipeQuorumDisk(
  leader: Node,
  cluster: { spec: Pick<DeploymentSpec, 'quorumDisks'>; clusterId: string },
  nodeName: string,
): Step {
  const { spec, clusterId } = cluster;
  const source = quorumDiskSource(spec, nodeName);
  const image = spec.quorumDisks.kind === 'image';
  return commandStep(
    leader,
    'wipe',
    `quorum-disk-${nodeName}`,
    image ? `Delete the image of ${nodeName}'s quorum disk` : `Erase the quorum disk of ${nodeName}`,
    {
      argv: image ? ['rm', '--force', '--', source] : ['wipefs', '--all', '--quiet', source],
      done: async (probe: Probe) =>
        (await quorumDiskContent(probe, source, { clusterId, nodeName })).kind !== 'ours',
      interruptible: false,
    },
    { destructive: true },
  );
}

/**
 * Erases the poison-pill disks, unless a host of another cluster has a slot on them. One that cannot be read is left
 * with a warning: broken storage must not keep the cluster from being removed.
 */
export function wipePoisonPills(
  leader: Node,
  spec: DeploymentSpec,
  nodeNames: readonly string[],
  warn: (finding: Finding) => void,
): Step[] {
  if (spec.fencing.method !== 'sbd-disk') return [];
  return spec.fencing.devices.map((device, index) =>
    commandStep(
      leader,
      'wipe',
      `poison-pill-${index}`,
      `Erase the poison-pill disk ${device}`,
      {
        argv: [
          ...['dd', 'if=/dev/zero', `of=${device}`, 'bs=4096', `count=${SBD_AREA / 4096}`],
          ...['conv=notrunc,fsync', 'status=none'],
        ],
        done: async (probe) => {
          try {
            const content = await poisonPillContent(probe, device);
            return content.kind !== 'sbd' || foreignSlots(content.header, nodeNames).length > 0;
          } catch (error) {
            const { kind, cause } = toErrorInfo(error);
            if (kind !== 'storage') throw error;
            warn(notErased(leader.name, device, cause));
            return true;
          }
        },
        interruptible: false,
      },
      { destructive: true },
    ),
  );
}

const notErased = (host: string, device: string, cause: string | undefined): Finding => ({
  id: 'poison-pill-unreadable',
  severity: 'warning',
  host,
  subject: device,
  title: `The poison-pill disk ${device} cannot be read on ${host}, and was not erased.`,
  cause,
  remedy: 'Before you use it again, erase its first MiB with dd.',
});
