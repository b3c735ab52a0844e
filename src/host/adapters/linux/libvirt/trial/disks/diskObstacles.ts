import { MinimeError } from '../../../../../../contract/errors.ts';
import type { PassedDevice } from '../../../../../../contract/vm/passedDevice.ts';
import type { TrialObstacle } from '../../../../../../contract/vm/trial.ts';
import {
  attribute,
  child,
  children,
  element,
  parseXml,
  type XmlElement,
} from '../../../../../../util/xml.ts';
import type { TrialOrigin, VmContent, VmDisk } from '../../../../../ports/hypervisor.ts';
import type { Runner } from '../../../../../ports/runner.ts';
import { mountedAs } from '../../../../../util/proc.ts';
import { parseDomain } from '../../definitions/domainXml.ts';
import { mountAt } from '../../definitions/realPath.ts';
import { findVolumes } from '../../definitions/volumes.ts';
import { type DiskSources, differenceOf, disksStillUsed, remedyFor } from '../../devices/sameDisk.ts';
import { textAt } from '../../devices/sysfs.ts';
import type { Reach } from '../../migration/migrationRoute.ts';
import { libvirtPaths } from '../../paths.ts';
import type { Virsh } from '../../virsh.ts';
import { type ImageView, lookAtImage } from './image.ts';
import { judgeNetworkDisk } from './networkDisk.ts';
import type { Secrets } from './secrets.ts';
import { isServedBy } from './servedBy.ts';

/** Files of the VM that a trial leaves out. */
const bootFiles = ['kernel', 'initrd', 'dtb'];
const answerMs = 10_000;

export interface DiskVerdict {
  obstacles: TrialObstacle[];
  /** Disks that cannot be judged, in words. */
  leftOut: string[];
}

export interface JudgeSources {
  runner: Runner;
  virsh: Virsh;
  disks: DiskSources;
  secrets: Secrets;
  reach: Reach;
}

/**
 * Finds disks, media and other files of the VM that this host lacks. Only reads, and accesses storage only through
 * child processes.
 */
export async function judgeDisks(
  sources: JudgeSources,
  { xml, devices = [] }: VmContent,
  origin: TrialOrigin,
): Promise<DiskVerdict> {
  const { runner, virsh } = sources;
  const { disks, files } = await findVolumes(virsh, parseDomain(xml));
  const domain = parseXml(xml, 'domain');
  const elements = children(child(domain, 'devices'), 'disk');
  const found = await Promise.all([
    ...disks.map(async (disk, index) => {
      if (origin.isReplicated === true && disk.device === 'disk') return [];
      const [known] = disksStillUsed(devices, [disk]);
      const difference = known === undefined ? undefined : await differenceOf(known, sources.disks);
      return known === undefined || difference === undefined
        ? await ofDisk(sources, disk, elements[index] ?? element('disk'), origin)
        : [anotherDisk(disk.target, known, difference)];
    }),
    ...files.filter(({ purpose }) => bootFiles.includes(purpose)).map((file) => ofFile(runner, file)),
    ofNvram(runner, child(child(domain, 'os'), 'nvram')),
  ]);
  return {
    obstacles: found.flatMap((obstacles) => obstacles ?? []),
    leftOut: found.includes(undefined) ? ['disks that are reached over the network'] : [],
  };
}

/** UEFI variables in a file are kept with the definition. These are where all hosts must reach them. */
async function ofNvram(runner: Runner, nvram: XmlElement | undefined): Promise<TrialObstacle[] | undefined> {
  const path = attribute(child(nvram, 'source'), 'dev');
  if (path !== '') return await ofFile(runner, { purpose: 'UEFI variables', path });
  return attribute(nvram, 'type') === 'network' ? undefined : [];
}

async function ofFile(
  runner: Runner,
  { purpose, path }: { purpose: string; path: string },
): Promise<TrialObstacle[]> {
  const { code } = await runner.run(['test', '-e', path], { timeoutMs: answerMs, onStorage: true });
  if (code === 0) return [];
  return [
    {
      title: `no ${purpose} ${path}`,
      remedy: `Put ${path} there as on the home host of the VM, or change the definition.`,
    },
  ];
}

/** Undefined if it is not known whether this host has the disk. */
async function ofDisk(
  sources: JudgeSources,
  disk: VmDisk,
  element: XmlElement,
  origin: TrialOrigin,
): Promise<TrialObstacle[] | undefined> {
  const { target, source, optional } = disk;
  if (optional) return [];
  switch (source?.kind) {
    case 'network':
      return attribute(element, 'type') === 'network' ? await judgeNetworkDisk(element, sources) : undefined;
    case 'volume':
      return [noVolume(target, source)];
    case 'file':
    case 'block':
      return await ofImage(sources, { ...disk, source }, element, origin);
    case 'unknown':
    case undefined:
      return [];
  }
}

type LocalDisk = VmDisk & { source: { kind: 'file' | 'block'; path: string } };

async function ofImage(
  { runner, disks }: JudgeSources,
  { target, device, source: { kind, path } }: LocalDisk,
  element: XmlElement,
  origin: TrialOrigin,
): Promise<TrialObstacle[]> {
  let image: ImageView;
  try {
    image = await lookAtImage(runner, path, attribute(child(element, 'driver'), 'type') || 'raw');
  } catch (error) {
    if (!(error instanceof MinimeError) || error.kind !== 'timeout') throw error;
    return [silent(target, path)];
  }
  if (image.problem !== undefined) return [unreadable(target, path, image.problem)];
  for (const filename of image.chain) {
    // An automount is there now that the image was read.
    const mount = await mountAt(filename, disks.mounts());
    if (mount === undefined) continue;
    if (await isServedBy(runner, mount, origin.addresses))
      return [servedByHomeHost(target, filename, origin.host)];
    const confined = await confinementObstacle(target, mount.fsType);
    if (confined !== undefined) return [confined];
  }
  // Hosts may well have copies of what is only read.
  if (device === 'cdrom' || device === 'floppy' || child(element, 'readonly') !== undefined) return [];
  if (!image.isWritable) return [notWritable(target, path)];
  if (kind === 'block' || (await origin.hasSameFile?.(path)) !== false) return [];
  const mount = await mountAt(path, disks.mounts());
  const name = attribute(child(element, 'source'), 'volume') || path;
  return [
    anotherFile(target, origin.host, { name, path, mount: mount === undefined ? '' : mountedAs(mount) }),
  ];
}

function unreadable(target: string, path: string, cause: string): TrialObstacle {
  // The last file named in the error is the missing layer.
  const [, file = path, why = ''] = /.*Could not open '([^']+)': ([^\n]+)/s.exec(cause) ?? [];
  const isBase = file !== path;
  const what = isBase ? `the base image of disk ${target}` : `disk ${target}`;
  return {
    title: why.startsWith('No such file') ? `${what} is not there` : `${what} cannot be read`,
    cause,
    remedy: isBase
      ? `Put ${file} on storage that all hosts share, or merge the layers: virsh blockpull.`
      : `Mount the storage that has ${file} there, or move the disk to shared storage.`,
  };
}

const silent = (target: string, path: string): TrialObstacle => ({
  title: `the storage of disk ${target} does not answer`,
  cause: `Reading ${path} took more than ${answerMs / 1000} s.`,
  remedy: 'Look at the network between that host and the storage, and at how it is mounted there.',
});

const anotherDisk = (target: string, { kind, at }: PassedDevice, difference: string): TrialObstacle => ({
  title: kind === 'file' ? `the storage of disk ${target} is not mounted` : `disk ${target} is not there`,
  cause: `${at} is ${difference}.`,
  remedy: remedyFor(kind),
});

const anotherFile = (
  target: string,
  home: string,
  otherFile: NonNullable<TrialObstacle['otherFile']>,
): TrialObstacle => ({
  title: `disk ${target} is another file`,
  cause: `${otherFile.path} is not the file that ${home} has there: other storage is mounted (${otherFile.mount}).`,
  remedy: remedyFor('file'),
  otherFile,
});

const notWritable = (target: string, path: string): TrialObstacle => ({
  title: `disk ${target} cannot be written`,
  cause: `Neither root nor the user that QEMU runs as may write ${path}.`,
  remedy: 'Look at how its storage is exported to that host, and at the rights of the file.',
});

const noVolume = (target: string, { pool, volume }: { pool: string; volume: string }): TrialObstacle => ({
  title: `disk ${target} is not there`,
  cause: `libvirt does not find the volume ${volume} in a running storage pool ${pool}.`,
  remedy: `Check that the storage pool ${pool} there is on the same storage, and start it: virsh pool-start ${pool}.`,
});

const servedByHomeHost = (target: string, path: string, home: string): TrialObstacle => ({
  title: `disk ${target} is served by ${home} itself`,
  cause: `${path} is gone when ${home} fails.`,
  remedy: `Move the disk to storage that does not depend on ${home}.`,
});

/** Settings of SELinux without which VMs cannot use disks on these file systems. They are off by default. */
const settings: Readonly<Record<string, string>> = {
  nfs: 'virt_use_nfs',
  nfs4: 'virt_use_nfs',
  cifs: 'virt_use_samba',
  smb3: 'virt_use_samba',
  'fuse.sshfs': 'virt_use_fusefs',
  'fuse.glusterfs': 'virt_use_fusefs',
};

/**
 * Why SELinux on this host keeps VMs off disks on this type of file system. A trial start does not show it,
 * because its disks are elsewhere.
 */
export async function confinementObstacle(
  target: string,
  fsType: string,
  { selinux = '/sys/fs/selinux', config = libvirtPaths.config as string } = {},
): Promise<TrialObstacle | undefined> {
  const setting = settings[fsType];
  if (setting === undefined || (await textAt(`${selinux}/enforce`)) !== '1') return undefined;
  // Two numbers: the value in force, and the one to be committed.
  if (!(await textAt(`${selinux}/booleans/${setting}`)).startsWith('0')) return undefined;
  // An admin can have libvirt confine no VM at all.
  if (/^\s*security_driver\s*=.*"none"/m.test(await textAt(config))) return undefined;
  return {
    title: `SELinux keeps VMs off the storage of disk ${target}`,
    cause: `The disk is on ${fsType}, and ${setting} is off there.`,
    remedy: `Allow it there: setsebool -P ${setting} on.`,
  };
}
