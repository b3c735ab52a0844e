import type { SharedDisk } from '../../../../contract/console-api/calls/backupCalls.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { HostDisks } from '../../../../contract/host-api/blockDevice.ts';
import { deviceNamed } from '../../../../provision/blockDevices.ts';
import { BACKUP_DISK_LABEL, sharedDisks } from './sharedDisks.ts';

/** A host of the cluster. All of them must see the disk. */
export interface DiskHost {
  name: string;
  /** `reread`: a device of which this host first drops what it has cached. */
  disks(reread?: string): Promise<HostDisks>;
}

/** The host that formats a disk. */
export interface FormattingHost extends DiskHost {
  /** Runs a program as root, for at most `timeoutMs`. Resolves whatever the exit code. */
  exec(argv: readonly string[], options: { timeoutMs: number }): Promise<{ code: number; stderr: string }>;
}

const formatMs = 120_000;
/** How many times, one second apart, a host is asked whether it sees what another host wrote. */
const sightTries = 10;

export const findDisks = async (hosts: readonly DiskHost[]): Promise<SharedDisk[]> =>
  sharedDisks(await Promise.all(hosts.map((host) => host.disks())));

/**
 * Formats an empty disk, unless that is already done, and checks that all hosts see the same disk. Resolves
 * with the UUID of its file system. Rejects with `conflict` if the disk is no longer free.
 */
export async function prepareDisk(
  [first, ...others]: readonly [FormattingHost, ...DiskHost[]],
  wanted: { device: string; uuid: string },
  pause: (ms: number) => Promise<unknown>,
): Promise<string> {
  const { device } = wanted;
  const hosts = [first, ...others];
  const disk = (await findDisks(hosts)).find((each) => each.device === device);
  if (disk === undefined) throw notFree(device);
  if (disk.uuid === undefined) await format(first, wanted);
  const uuid = disk.uuid ?? wanted.uuid;
  const seen = { device, uuid, by: first.name };
  await Promise.all(hosts.map((host) => mustSee(host, seen, pause)));
  return uuid;
}

/**
 * Without --force, mkfs.xfs refuses a disk that holds anything. Discarding all blocks of a large LUN can take
 * minutes and has no benefit here.
 */
async function format(
  host: FormattingHost,
  { device, uuid }: { device: string; uuid: string },
): Promise<void> {
  const options = ['-q', '-K', '-L', BACKUP_DISK_LABEL, '-m', `reflink=1,uuid=${uuid}`];
  const { code, stderr } = await host.exec(['mkfs.xfs', ...options, device], { timeoutMs: formatMs });
  if (code === 0) return;
  throw new MinimeError({
    kind: 'storage',
    host: host.name,
    message: `${device} could not be formatted on ${host.name}.`,
    cause: stderr.trim().split('\n').at(-1) ?? '',
    remedy: 'Fix the cause, then try again. If mkfs.xfs is missing, install xfsprogs on all hosts.',
  });
}

async function mustSee(
  host: DiskHost,
  { device, uuid, by }: { device: string; uuid: string; by: string },
  pause: (ms: number) => Promise<unknown>,
): Promise<void> {
  for (let tries = 1; tries <= sightTries; tries++) {
    const { devices } = await host.disks(device);
    if (deviceNamed(devices, device)?.signature?.uuid === uuid) return;
    await pause(1000);
  }
  throw new MinimeError({
    kind: 'storage',
    host: host.name,
    message: `${device} on ${host.name} is not the disk that ${by} sees under this name.`,
    cause: `${host.name} does not find the file system that ${by} has made there. No backups are on it yet.`,
    remedy: 'Check how the storage is connected, or choose another disk.',
  });
}

/** `failure`: what the cluster engine says. */
export const notMounted = (name: string, failure: string | undefined): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `No host has mounted the backup disk ${name}.`,
    ...(failure === undefined ? {} : { cause: failure }),
    remedy: 'Fix the cause, then add the same disk again: it continues from here.',
  });

export const notFree = (device: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${device} cannot be used: not all hosts see it, or it is no longer free.`,
    cause: 'It must be a whole disk that is empty on all hosts and used by none, nor by their VMs.',
    remedy: 'Choose another disk. Nothing was changed.',
  });
