import type { SharedDisk } from '../../../../contract/backups/backupDisk.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { HostDisks } from '../../../../contract/host-api/blockDevice.ts';
import { deviceNamed } from '../../../../provision/blockDevices.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { BACKUP_DISK_LABEL, sharedDisks } from './sharedDisks.ts';

/** A host of the cluster. All of them must see the disk. */
export interface DiskHost {
  name: string;
  /** `reread`: a device of which this host first drops what it has cached. */
  disks(reread?: string): Promise<HostDisks>;
}

/** How many times, one second apart, a host is asked whether it sees what another host wrote. */
const sightTries = 10;

export const findDisks = async (hosts: readonly DiskHost[]): Promise<SharedDisk[]> =>
  sharedDisks(await Promise.all(hosts.map((host) => host.disks())));

/**
 * Formats an empty disk, unless that is already done, and checks that all hosts see the same disk. Resolves
 * with the UUID of its file system. Rejects with `conflict` if the disk is no longer free.
 */
export async function prepareDisk(
  host: Host,
  hosts: readonly DiskHost[],
  wanted: { device: string; uuid: string },
): Promise<string> {
  const { device } = wanted;
  const disk = (await findDisks(hosts)).find((each) => each.device === device);
  if (disk === undefined) throw notFree(device);
  if (disk.uuid === undefined)
    await host.machine.formatXfs(device, { label: BACKUP_DISK_LABEL, uuid: wanted.uuid });
  const uuid = disk.uuid ?? wanted.uuid;
  const seen = { device, uuid, by: await nodeNameOf(host) };
  await Promise.all(hosts.map((each) => mustSee(each, seen, (ms) => host.clock.sleep(ms))));
  return uuid;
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
    cause: failure,
    remedy: 'Fix the cause, then add the same disk again: it continues from here.',
  });

export const notFree = (device: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${device} cannot be used: not all hosts see it, or it is no longer free.`,
    cause: 'It must be a whole disk that is empty on all hosts and used by none, nor by their VMs.',
    remedy: 'Choose another disk. Nothing was changed.',
  });

export async function listDisks(host: Host, reread: string | undefined): Promise<HostDisks> {
  const [devices, vms] = await Promise.all([host.machine.blockDevices(reread), host.hypervisor.vms()]);
  const sources = vms.flatMap(({ spec }) => spec.disks.flatMap(({ source }) => source ?? []));
  const vmDisks = sources.flatMap((source) =>
    source.kind === 'file' || source.kind === 'block' ? source.path : [],
  );
  return { devices, vmDisks };
}
