import { MinimeError } from '../../../../contract/errors.ts';
import { diskLabel } from './superblock.ts';

const lastLine = (text: string): string => text.trim().split('\n').at(-1)?.trim() ?? '';
/** mount(8) ends with a hint at dmesg, so the reason is in its first line. */
const firstLine = (text: string): string => text.trim().split('\n')[0]?.trim() ?? '';

export const notConfigured = (home: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `No quorum disk of ${home} is configured on this host.`,
    remedy: 'Deploy again from the console; it writes /etc/minime/host.json.',
  });

export const unreadable = (home: string, device: string, stderr: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The quorum disk of ${home} cannot be read.`,
    cause: lastLine(stderr),
    remedy: `Check that ${device} is there and holds the file system that deployment made.`,
  });

export const unwritable = (home: string, device: string, stderr: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The quorum disk of ${home} cannot be written to.`,
    cause: lastLine(stderr),
    remedy: `Check the storage, and look for ${device} in the kernel log of this host.`,
  });

export const notAQuorumDisk = (home: string, device: string, label: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${device} is not the quorum disk of ${home}.`,
    cause: `Its file system is labelled "${label}", not "${diskLabel}".`,
    remedy: 'Check the device paths in the deployment; nothing was changed on the disk.',
  });

export const foreignDisk = (home: string, problem: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The disk configured for ${home} is not its quorum disk.`,
    cause: problem,
    remedy: 'Check the device paths in the deployment; nothing was changed on the disk.',
  });

/** Only an admin who knows that the home host has all its definitions can decide to format the disk. */
const keepIt = (home: string): string =>
  `Do not format it while ${home} is down: it then holds the only copies of the VM definitions of ${home}.`;

export const foreignEntriesOn = (home: string, strangers: readonly string[]): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The quorum disk of ${home} is not mounted: it holds files that no host creates, e.g. links or devices.`,
    cause: `Found: ${strangers.join(', ')}.`,
    remedy: `Find out who can write to the shared storage. With the disk mounted nowhere, remove them with debugfs -w. ${keepIt(home)}`,
  });

export const followsLinks = (home: string, tool: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `The quorum disk of ${home} is not mounted: this host cannot mount it without following links on it.`,
    cause: `The mount option "nosymfollow" needs Linux 5.10 and util-linux 2.37. This host has ${tool}.`,
    remedy: 'Upgrade the distribution of this host.',
  });

export const damaged = (home: string, source: string, output: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The file system on the quorum disk of ${home} is damaged.`,
    cause: lastLine(output),
    remedy: `With the disk mounted nowhere, run e2fsck -f ${source}. ${keepIt(home)}`,
  });

export const checkCutOff = (home: string, seconds: number): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `The file system on the quorum disk of ${home} could not be checked within ${seconds} s.`,
    cause: 'Its storage is slow or does not answer.',
    remedy: 'Check the storage. Pacemaker tries again after some minutes.',
  });

export const beingChecked = (home: string, source: string, checker: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The quorum disk of ${home} could not be mounted: e2fsck is running on it, or was interrupted.`,
    cause: `Multi-mount protection has the mark of a check by ${checker}.`,
    remedy: `Make sure that e2fsck runs on no host, then run tune2fs -f -E clear_mmp ${source}. ${keepIt(home)}`,
  });

export const mountFailed = (home: string, device: string, stderr: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The quorum disk of ${home} could not be mounted.`,
    cause: firstLine(stderr),
    remedy: `Look at the kernel log of this host for ${device}.`,
  });

export const inUse = (home: string, device: string, user: string, stderr: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The quorum disk of ${home} could not be mounted: ${user} is using it.`,
    cause: `Multi-mount protection refuses ${device}: ${firstLine(stderr)}`,
    remedy: `Unmount it on ${user}, or have ${user} fenced.`,
  });

export const unmountFailed = (home: string, stderr: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `The quorum disk of ${home} could not be unmounted.`,
    cause: lastLine(stderr),
    remedy: 'Close what is open below the mount point; fuser --mount --verbose shows it.',
  });

export const stillWritten = (home: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `The quorum disk of ${home} is still being unmounted.`,
    cause: 'Its storage does not accept the last writes.',
    remedy: 'Check the storage. Once it answers, Minime continues automatically.',
  });

export const notMounted = (home: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `The quorum disk of ${home} is not mounted here.`,
    remedy: 'Pacemaker mounts it. Check the resource of the quorum disk.',
  });

export const readOnly = (home: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The quorum disk of ${home} is read-only.`,
    cause: 'ext4 made it read-only after a storage error.',
    remedy: 'Check the kernel log and the storage, then restart the resource, which mounts it again.',
  });
