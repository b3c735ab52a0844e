import { randomUUID } from 'node:crypto';
import { formatDiskPlace, type SharedDisk } from '../../../contract/backups/backupDisk.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { HostCallParams } from '../../../contract/host-api/hostProtocol.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { clusterHosts, configOf, type Host, nodeNameOf } from '../../host.ts';
import { mustHaveQuorum } from '../../ports/mustHaveQuorum.ts';
import {
  type DiskHost,
  findDisks,
  notFree,
  notMounted,
  prepareDisk,
} from '../targets/cluster-disk/prepareDisk.ts';
import { mustBeWithoutJobs } from './settings.ts';

const surveyMs = 10_000;
const listMs = 60_000;
/** Pacemaker mounts a disk within seconds. */
const mountMs = 60_000;
const lookMs = 500;

async function diskHosts(host: Host): Promise<DiskHost[]> {
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  return hosts.map((name) => ({
    name,
    disks: (reread) => host.peers.call(name, 'disk.list', { reread }, { timeoutMs: listMs }),
  }));
}

/** Disks that all hosts see and that can hold backups. */
export async function listBackupDisks(host: Host): Promise<SharedDisk[]> {
  await configOf(host);
  const held = (await host.engine.state()).backupDisks;
  return (await findDisks(await diskHosts(host))).map((disk) => ({
    ...disk,
    name: held.find(({ uuid }) => uuid === disk.uuid)?.name,
  }));
}

/** The disk, under the name that it has or would get. Rejects unless `makeBackupDisk` can use it. */
export async function planBackupDisk(
  host: Host,
  device: string,
  name: string,
): Promise<SharedDisk & { name: string }> {
  await mustHaveQuorum(host, 'change backup repositories');
  const disk = (await listBackupDisks(host)).find((each) => each.device === device);
  if (disk === undefined) throw notFree(device);
  if (
    disk.name === undefined &&
    (await host.engine.state()).backupDisks.some((other) => other.name === name)
  ) {
    throw new MinimeError({
      kind: 'conflict',
      message: `There is already a backup disk named ${name}.`,
      remedy: 'Choose another name. Nothing was changed.',
    });
  }
  return { ...disk, name: disk.name ?? name };
}

/** Formats the disk if it is empty, has the cluster mount it, and makes a repository there. Each step can be repeated. */
export async function makeBackupDisk(
  host: Host,
  { device, name: wanted, by }: HostCallParams<'backupDisk.make'>,
): Promise<{ folder: string }> {
  const { name } = await planBackupDisk(host, device, wanted);
  const empty = { device, uuid: randomUUID() };
  const uuid = await prepareDisk(host, await diskHosts(host), empty);
  await addBackupDisk(host, { spec: { name, uuid }, by });
  for (const end = host.clock.elapsed() + mountMs; ; await host.clock.sleep(lookMs)) {
    const disk = (await host.engine.state({ fresh: true })).backupDisks.find((each) => each.name === name);
    if (disk !== undefined && disk.on !== null) break;
    if (host.clock.elapsed() >= end) throw notMounted(name, disk?.failure);
  }
  const folder = formatDiskPlace(name);
  await host.backupWork.do('look', { folder, make: true, onSystemDisk: false });
  return { folder };
}

/** The caller has formatted the disk and checked that all hosts see it. */
export async function addBackupDisk(
  host: Host,
  { spec, by }: HostCallParams<'backupDisk.add'>,
): Promise<void> {
  await mustHaveQuorum(host, 'change backup repositories');
  const { backupDisks } = await host.engine.state();
  const twin = backupDisks.find(({ name, uuid }) => uuid === spec.uuid && name !== spec.name);
  if (twin !== undefined) {
    throw new MinimeError({
      kind: 'conflict',
      message: `This disk is already the backup disk ${twin.name}.`,
      remedy: `Use disk://${twin.name}.`,
    });
  }
  const isKnown = backupDisks.some(({ name }) => name === spec.name);
  await host.engine.addBackupDisk(spec);
  if (!isKnown) await note(host, by, `The backup disk ${spec.name} was added.`);
}

/**
 * Keeps the data on the disk. Rejects with `conflict` if a backup job uses it. If a host has it mounted, the caller has
 * checked that no VM runs from it.
 */
export async function removeBackupDisk(
  host: Host,
  { name, by }: HostCallParams<'backupDisk.remove'>,
): Promise<void> {
  await mustHaveQuorum(host, 'change backup repositories');
  await mustBeWithoutJobs(host, formatDiskPlace(name));
  const { backupDisks } = await host.engine.state({ fresh: true });
  if (backupDisks.find((disk) => disk.name === name)?.on === null) await mustHaveNoReaders(host, name);
  await host.engine.removeBackupDisk(name);
  await note(host, by, `The backup disk ${name} was removed. Its restore points are still on it.`);
}

/**
 * For a disk that no host has mounted, so that its repository cannot be asked. Rejects with `conflict` unless all hosts
 * report that none of their VMs runs from a restore point on it: such a VM waits for the disk, and would hang for good.
 */
export async function mustHaveNoReaders(host: Host, name: string): Promise<void> {
  const place = formatDiskPlace(name);
  const { hosts } = (await clusterHosts(host)) ?? { hosts: [await nodeNameOf(host)] };
  await Promise.all(
    hosts.map(async (other) => {
      const { onPoints } = await host.peers
        .call(other, 'survey', {}, { timeoutMs: surveyMs })
        .catch((error: unknown) => {
          throw notKnown(place, other, toErrorInfo(error).message);
        });
      if (onPoints === undefined) throw notKnown(place, other, `${other} does not report its VMs.`);
      const reader = onPoints.find(({ repository }) => repository === place);
      if (reader !== undefined) throw isNeeded(place, other, reader.name);
    }),
  );
}

const notKnown = (place: string, host: string, cause: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `A VM on ${host} may still run from a restore point on ${place}.`,
    cause,
    remedy: `Fix that first. If ${host} is gone for good, replace it, or remove it from the cluster. Then try again.`,
  });

const isNeeded = (place: string, host: string, vm: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${vm} on ${host} still runs from a restore point on ${place}, which no host has mounted.`,
    remedy: `Have the disk mounted again: the disks of ${vm} are then copied. If it is lost, restore ${vm} from another repository or delete it, then try again.`,
  });

async function note(host: Host, by: string | undefined, text: string): Promise<void> {
  await noteEvent(host, { kind: 'backups-changed', severity: 'info', text, by });
}
