import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import type { Signature } from '../../../../../contract/host-api/blockDevice.ts';
import { UNREADABLE } from '../../../../../provision/blockDevices.ts';
import { formatBytes } from '../../../../../util/words.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../../../host.ts';
import type { DeviceFacts, Volumes } from '../../../../ports/volumes.ts';
import type { ManifestDisk } from '../../../targets/repository/points/manifest.ts';

const answerMs = 15_000;

/** Signatures of devices that belong to something larger, which need not be running now. Source: libblkid. */
const ofSomethingLarger = /_member$|^(sbd|bcache|ceph_bluestore|drbd|stratis|DM_.*|VMFS|gfs2|ocfs2)$/;

/** Throws on embedded hosts. */
export function volumesOf({ volumes }: Host): Volumes {
  if (volumes !== undefined) return volumes;
  throw new MinimeError({
    kind: 'unsupported',
    message: 'This host has no block devices or storage pools.',
    remedy: 'Restore the disks to a folder.',
  });
}

const refused = (path: string, why: string, remedy: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${path} is not overwritten, because it is ${why}.`,
    remedy: `Nothing was changed. ${remedy}`,
  });

const another = 'Choose another device, or a new volume of a pool.';

export const inUse = (path: string, uses: readonly string[]): MinimeError =>
  refused(
    path,
    uses.slice(0, 5).join(', and '),
    uses.some((use) => use.startsWith('a disk of'))
      ? `${another} To give up what that disk holds, first remove it from its VM.`
      : another,
  );

export const claimedElsewhere = (path: string): MinimeError =>
  inUse(path, ['claimed in the kernel, as by a mount in a container, a ZFS pool or another restore']);

export interface FreeDevice extends DeviceFacts {
  /** The hosts that could not say whether they use it, each with the reason. */
  unasked: string[];
}

/** Rejects unless the path leads to a block device that no host of the cluster uses, and that can take the disk. */
export async function freeDevice(host: Host, path: string, disk: ManifestDisk): Promise<FreeDevice> {
  const volumes = volumesOf(host);
  const facts = await volumes.facts(path);
  if (facts === undefined)
    throw new MinimeError({
      kind: 'not-found',
      message: `This host has no block device ${path}.`,
      remedy:
        'Create or activate it, or restore to a new volume of a pool. "lsblk --paths" lists the devices.',
    });
  const uses = [
    ...(await volumes.usesOf(path, await host.hypervisor.vms())),
    ...(await usesByCluster(host, facts)),
  ];
  if (uses.length > 0) throw inUse(path, uses);
  if (facts.isReadOnly) throw refused(path, 'read-only', another);
  if (facts.size < disk.size)
    throw refused(
      path,
      `too small: it has ${facts.size} bytes, and ${disk.target} has ${disk.size} (${formatBytes(disk.size)})`,
      'Make it larger, or choose another device.',
    );
  return { ...facts, unasked: await mustBeFreeElsewhere(host, path, facts) };
}

/** The quorum disk of a host that is down is mounted nowhere. */
async function usesByCluster(host: Host, { number }: DeviceFacts): Promise<string[]> {
  const config = await host.config();
  const own = [
    ...(config?.quorumDisks ?? []).flatMap(({ kind, source, home }) =>
      kind === 'device' ? { path: source, use: `the quorum disk of ${home}` } : [],
    ),
    ...(config?.fencing.devices ?? []).map((path) => ({ path, use: 'a poison-pill disk of the cluster' })),
  ];
  const uses: string[] = [];
  for (const { path, use } of own) if ((await volumesOf(host).facts(path))?.number === number) uses.push(use);
  return uses;
}

/** A host that does not answer is no reason to refuse: its loss may be why the VM is restored. */
async function mustBeFreeElsewhere(host: Host, path: string, { identity }: DeviceFacts): Promise<string[]> {
  const self = await nodeNameOf(host);
  const others = ((await clusterHosts(host))?.hosts ?? []).filter((name) => name !== self);
  const unasked: string[] = [];
  const ask = (name: string): Promise<string[]> =>
    host.peers.call(name, 'disk.uses', { path, identity }, { timeoutMs: answerMs }).then(
      ({ uses }) => uses.map((use) => `${use} on the host ${name}`),
      (error: unknown) => {
        unasked.push(`${name} could not be asked whether it uses ${path}: ${toErrorInfo(error).message}`);
        return [];
      },
    );
  const uses = (await Promise.all(others.map(ask))).flat();
  if (uses.length > 0) throw inUse(path, uses);
  return unasked.sort();
}

/** What a free device holds, in words. Undefined if it seems to be empty. Rejects if that must not be overwritten. */
export async function contentOfDevice(volumes: Volumes, path: string): Promise<string | undefined> {
  const signature = await volumes.signature(path);
  if (signature === undefined)
    return (await volumes.head(path)).some((byte) => byte !== 0) ? 'data of an unknown kind' : undefined;
  if (signature.type === UNREADABLE) throw refused(path, 'unreadable', another);
  if (!ofSomethingLarger.test(signature.type) && !signature.label?.startsWith('minime-'))
    return shown(signature);
  throw refused(
    path,
    `marked as a part of other storage: ${shown(signature)}`,
    `${another} If you are sure that nothing needs it, remove the mark: wipefs --all ${path}`,
  );
}

const shown = ({ type, label }: Signature): string => (label === undefined ? type : `${type} "${label}"`);
