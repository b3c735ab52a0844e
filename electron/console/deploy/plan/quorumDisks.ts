import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { Node } from '../context.ts';
import { testPath } from '../facts/answers.ts';
import { signatureOf } from '../facts/diskContent.ts';
import type { Probe } from '../facts/probe.ts';
import { QUORUM_DISK_LABEL, quorumDiskUuid } from '../identity.ts';
import type { Design } from './design.ts';
import { commandStep, type Step } from './step.ts';

/** The device or image file of a host's quorum disk. Throws `invalid-input` if none was chosen. */
export function quorumDiskSource(spec: Pick<DeploymentSpec, 'quorumDisks'>, nodeName: string): string {
  const { quorumDisks } = spec;
  if (quorumDisks.kind === 'image') return `${quorumDisks.folder.replace(/\/$/, '')}/quorum-${nodeName}.img`;
  if (quorumDisks.kind === 'copies') return `${hostPaths.state}/disk-copies`;
  const device = quorumDisks.devices[nodeName];
  if (device !== undefined) return device;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `No quorum disk is chosen for ${nodeName}.`,
    remedy: 'Choose a device for each host, or image files on shared storage.',
  });
}

/** What is found at the place of a quorum disk. */
export type QuorumDiskContent =
  | { kind: 'missing' }
  | { kind: 'empty' }
  /** Created by an earlier deployment of this cluster, for this host. */
  | { kind: 'ours' }
  | { kind: 'other'; what: string };

export async function quorumDiskContent(
  probe: Probe,
  source: string,
  wanted: { clusterId: string; nodeName: string },
): Promise<QuorumDiskContent> {
  if (!(await testPath(probe, '-e', source))) return { kind: 'missing' };
  const signature = await signatureOf(probe, source);
  if (signature === undefined) return { kind: 'empty' };
  if (signature.type === 'sbd') return { kind: 'other', what: 'a poison-pill disk (SBD)' };
  if (signature.label !== QUORUM_DISK_LABEL) {
    const label = signature.label === undefined ? '' : ` “${signature.label}”`;
    return { kind: 'other', what: `${signature.type}${label}` };
  }
  return signature.uuid === quorumDiskUuid(wanted.clusterId, wanted.nodeName)
    ? { kind: 'ours' }
    : { kind: 'other', what: 'the quorum disk of another host or cluster' };
}

/**
 * ext4 with multi-mount protection: a second mount is refused while the first host writes its sequence number
 * every second. Everything is initialised immediately, because lazy initialisation would keep writing for
 * minutes after the first mount.
 */
const MKFS = [
  ...['mkfs.ext4', '-q', '-F', '-L', QUORUM_DISK_LABEL, '-m', '0', '-O', 'mmp'],
  ...['-E', 'mmp_update_interval=1,nodiscard,lazy_itable_init=0,lazy_journal_init=0'],
];

/** The leader creates each missing quorum disk once. */
export function formatSteps(plan: Design): Step[] {
  const { spec } = plan;
  if (spec.quorumDisks.kind === 'copies') return [];
  return spec.hosts.flatMap(({ nodeName }) => {
    const source = quorumDiskSource(spec, nodeName);
    return spec.quorumDisks.kind === 'image'
      ? imageSteps(plan, nodeName, source, spec.quorumDisks.sizeMiB)
      : [deviceStep(plan, nodeName, source)];
  });
}

function deviceStep(plan: Design, nodeName: string, device: string): Step {
  const wanted = { clusterId: plan.clusterId, nodeName };
  return commandStep(
    plan.leader,
    'format',
    `quorum-disk-${nodeName}`,
    `Format the quorum disk of ${nodeName}`,
    {
      argv: [...MKFS, '-U', quorumDiskUuid(plan.clusterId, nodeName), device],
      done: async (probe) => (await quorumDiskContent(probe, device, wanted)).kind === 'ours',
      guard: async (probe) => refuseData(plan.leader, device, await quorumDiskContent(probe, device, wanted)),
      interruptible: false,
    },
    { destructive: true },
  );
}

/**
 * Created under a temporary name and renamed when complete, so the file is either absent or a complete file
 * system.
 */
function imageSteps(plan: Design, nodeName: string, image: string, sizeMiB: number): Step[] {
  const wanted = { clusterId: plan.clusterId, nodeName };
  const unfinished = `${image}.new`;
  const complete = async (probe: Probe) => (await quorumDiskContent(probe, image, wanted)).kind === 'ours';
  const formatted = async (probe: Probe) =>
    (await quorumDiskContent(probe, unfinished, wanted)).kind === 'ours';
  const step = (
    slug: string,
    title: string,
    argv: readonly string[],
    done: (probe: Probe) => Promise<boolean>,
  ) =>
    commandStep(plan.leader, 'format', `quorum-disk-${nodeName}-${slug}`, title, {
      argv,
      done: async (probe) => (await complete(probe)) || (await done(probe)),
      guard: async (probe) => {
        await refuseLink(plan.leader, unfinished, probe);
        refuseData(plan.leader, image, await quorumDiskContent(probe, image, wanted));
      },
      interruptible: false,
      undo: ['rm', '--force', unfinished],
    });
  return [
    // Private from the start: a user who has opened a file once can read it whatever its mode is later.
    step(
      'create',
      `Create the image of ${nodeName}'s quorum disk`,
      ['install', '--mode=0600', '/dev/null', unfinished],
      (probe) => testPath(probe, '-e', unfinished),
    ),
    step(
      'allocate',
      `Reserve the image of ${nodeName}'s quorum disk`,
      ['fallocate', '--posix', '--length', `${sizeMiB}MiB`, unfinished],
      async (probe) => {
        const size = await probe.exec('stat', '--format=%s', unfinished);
        return size.code === 0 && Number(size.stdout) === sizeMiB * 1024 * 1024;
      },
    ),
    step(
      'format',
      `Format the quorum disk of ${nodeName}`,
      [...MKFS, '-U', quorumDiskUuid(plan.clusterId, nodeName), unfinished],
      formatted,
    ),
    step(
      'name',
      `Name the image of ${nodeName}'s quorum disk`,
      ['mv', '--no-clobber', unfinished, image],
      () => Promise.resolve(false),
    ),
  ];
}

/**
 * An image holds the VNC passwords and TPM state of VMs. Release 0.1.0 made it readable for every user. Some shares
 * ignore modes, so the result is not checked.
 */
export function privacySteps({ spec }: Design, node: Node): Step[] {
  if (spec.quorumDisks.kind !== 'image') return [];
  const image = quorumDiskSource(spec, node.name);
  return [
    commandStep(node, 'storage', 'private-image', `Let only root open the quorum disk of ${node.name}`, {
      argv: ['chmod', '0600', image],
      done: async (probe) => (await probe.exec('stat', '--format=%a', image)).stdout.trim() === '600',
      guard: (probe) => refuseLink(node, image, probe),
      verify: false,
    }),
  ];
}

/** Every host must see what the leader created, which proves that the path leads to the same disk. */
export function sightSteps(plan: Design, node: Node): Step[] {
  if (plan.spec.quorumDisks.kind === 'copies') return [];
  return plan.spec.hosts.map(({ nodeName }) => {
    const source = quorumDiskSource(plan.spec, nodeName);
    const wanted = { clusterId: plan.clusterId, nodeName };
    return commandStep(
      node,
      'storage',
      `see-quorum-disk-${nodeName}`,
      `Find the quorum disk of ${nodeName}`,
      {
        argv:
          plan.spec.quorumDisks.kind === 'device' ? ['blockdev', '--flushbufs', source] : ['stat', source],
        done: async (probe) => (await quorumDiskContent(probe, source, wanted)).kind === 'ours',
        wait: {
          timeoutMs: 20_000,
          pending: async (probe) => {
            const content = await quorumDiskContent(probe, source, wanted);
            return `${source} on ${node.name} is not the disk that ${plan.leader.name} formatted (${describe(content)}).`;
          },
        },
      },
    );
  });
}

/**
 * Others may have write access to the shared folder. With a symbolic link there, they could make root format
 * another file.
 */
async function refuseLink(node: Node, path: string, probe: Probe): Promise<void> {
  if (!(await testPath(probe, '-L', path))) return;
  throw new MinimeError({
    kind: 'storage',
    host: node.name,
    message: `${path} is a link and was not formatted.`,
    cause: 'Minime makes no links there: someone else can write to that folder.',
    remedy: 'Find out who, remove the link, and run the deployment again.',
  });
}

/** Throws `storage` if the disk holds any data. */
function refuseData(node: Node, source: string, content: QuorumDiskContent): void {
  if (content.kind !== 'other') return;
  throw new MinimeError({
    kind: 'storage',
    host: node.name,
    message: `${source} holds data and was not formatted.`,
    cause: `It holds ${content.what}.`,
    remedy: `Choose another device. If the data can go, erase it with: wipefs --all ${source}`,
  });
}

export function describe(content: QuorumDiskContent): string {
  switch (content.kind) {
    case 'missing':
      return 'there is no such device or file';
    case 'empty':
      return 'it is empty';
    case 'ours':
      return 'it is this quorum disk';
    case 'other':
      return `it holds ${content.what}`;
  }
}
