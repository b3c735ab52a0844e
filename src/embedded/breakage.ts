import { join } from 'node:path';
import type { Files } from '../host/ports/files.ts';
import type { EmbeddedCluster } from './embeddedCluster.ts';
import type { Boot } from './world/boot.ts';
import { domainOf } from './world/domains.ts';
import type { StartFault } from './world/embeddedHost.ts';
import { type DiskFault, quorumDiskBytes, type SharedDisk } from './world/sharedStorage.ts';

export function partition(cluster: EmbeddedCluster, hosts: readonly string[]): void {
  cluster.network.part(hosts);
  cluster.engine.networkChanged();
}

/** Cuts the link of one host, or of all. */
export function cutLink(cluster: EmbeddedCluster, link: number, host?: string): void {
  cluster.network.cutLink(link, host);
  cluster.engine.networkChanged();
}

export function mendLink(cluster: EmbeddedCluster, link: number, host: string): void {
  cluster.network.mendLink(link, host);
  cluster.engine.networkChanged();
}

export function healNetwork(cluster: EmbeddedCluster): void {
  cluster.network.mend();
  cluster.engine.networkChanged();
}

export function setStartFault(
  cluster: EmbeddedCluster,
  vm: string,
  host: string,
  fault: StartFault | undefined,
): void {
  const { startFaults } = cluster.host(host);
  if (fault === undefined) startFaults.delete(vm);
  else startFaults.set(vm, fault);
}

/** Without a fault the disk is as good as new, and foreign data on it is gone. */
export function setDiskFault(cluster: EmbeddedCluster, home: string, fault: DiskFault | undefined): void {
  const disk = diskOf(cluster, home);
  disk.fault = fault;
  if (fault === undefined) {
    disk.filler = 0;
    disk.noPathFrom.clear();
  }
  cluster.engine.groups.cleanUp();
}

/**
 * The storage of the disk hangs, as during a SAN failover. Unlike `setDiskFault`, the end of it does not
 * notify the engine.
 */
export function stallDisk(cluster: EmbeddedCluster, home: string): void {
  const disk = diskOf(cluster, home);
  // Replacing the first stall would leave what waits for it waiting forever.
  if (disk.stall !== undefined) return;
  let end = (): void => undefined;
  const over = new Promise<void>((resolve) => {
    end = resolve;
  });
  disk.stall = { over, end };
}

export function endStall(cluster: EmbeddedCluster, home: string): void {
  const disk = diskOf(cluster, home);
  disk.stall?.end();
  disk.stall = undefined;
}

/** Hosts whose engine starts meanwhile get no Pacemaker, and no host can be fenced. */
export function setPoisonPillDisk(cluster: EmbeddedCluster, isThere: boolean): void {
  if (cluster.engine.sbd.hasDisk === isThere) return;
  cluster.engine.sbd.setDisk(isThere);
  cluster.engine.settle();
}

export function cutPath(cluster: EmbeddedCluster, host: string, home: string): void {
  diskOf(cluster, home).noPathFrom.add(host);
}

export function fillDisk(cluster: EmbeddedCluster, home: string): void {
  diskOf(cluster, home).filler = quorumDiskBytes;
}

/**
 * Affects the storage of all VM disks. When it has space again, the VMs stay paused until an admin resumes
 * them.
 */
export function setVmStorage(cluster: EmbeddedCluster, becomes: 'good' | 'full'): void {
  cluster.guests.storageFull = becomes === 'full';
  for (const { boot } of cluster.hosts.values()) {
    if (boot === undefined || boot.life.over) continue;
    if (becomes === 'full') cluster.powerOf(boot).stallAll();
    else cluster.vmsChanged(boot);
  }
}

/**
 * An admin deletes the image by mistake, and the VM goes off. The file is only renamed, for
 * `bringBackVmDisk`.
 */
export async function deleteVmDisk(cluster: EmbeddedCluster, vm: string): Promise<void> {
  const { disk } = cluster.guests.named(vm);
  if (cluster.guests.deleted.has(disk)) return;
  crashVm(cluster, vm);
  cluster.guests.deleted.add(disk);
  await cluster.options.files.rename(cluster.at(disk), `${cluster.at(disk)}.deleted`);
}

export async function bringBackVmDisk(cluster: EmbeddedCluster, vm: string): Promise<void> {
  const { disk } = cluster.guests.named(vm);
  if (!cluster.guests.deleted.has(disk)) return;
  await cluster.options.files.rename(`${cluster.at(disk)}.deleted`, cluster.at(disk));
  cluster.guests.deleted.delete(disk);
}

/** Takes a snapshot with the hypervisor's own tool, and a checkpoint like a backup program. */
export function takeSnapshot(cluster: EmbeddedCluster, vm: string): void {
  const { holder, uuid } = cluster.guests.named(vm);
  if (holder === undefined) return;
  const { domains } = cluster.host(holder.boot.host);
  const domain = domains.get(uuid);
  if (domain === undefined) return;
  const snapshots = (['snapshot', 'checkpoint'] as const).map((kind) => ({ kind, xml: `<domain${kind}/>` }));
  const content = { ...domain.content, snapshots: [...(domain.content.snapshots ?? []), ...snapshots] };
  domains.set(uuid, { ...domainOf(content), autostart: domain.autostart });
  cluster.vmsChanged(holder.boot);
}

/** The VM's owner shuts it down from inside. */
export function shutDownVm(cluster: EmbeddedCluster, vm: string): void {
  const { holder, uuid } = cluster.guests.named(vm);
  if (holder !== undefined) cluster.powerOf(holder.boot).shutdown(uuid);
}

/** The VM's owner cuts its power. */
export async function powerOffVm(cluster: EmbeddedCluster, vm: string): Promise<void> {
  const { holder, uuid } = cluster.guests.named(vm);
  if (holder !== undefined) await cluster.powerOf(holder.boot).off(uuid);
}

export function crashVm(cluster: EmbeddedCluster, vm: string): void {
  const { holder, uuid } = cluster.guests.named(vm);
  if (holder !== undefined) cluster.powerOf(holder.boot).crash(uuid);
}

/** An admin starts the VM with the hypervisor's own tool. */
export async function startVm(cluster: EmbeddedCluster, vm: string, boot: Boot): Promise<void> {
  const { host, life } = cluster.program(boot);
  try {
    await host.hypervisor.start(cluster.guests.named(vm).uuid);
  } finally {
    life.end();
  }
}

/**
 * Takes an external snapshot, as backup programs do: the VM continues writing to a new layer, which its
 * definition now names.
 */
export function snapshotVm(cluster: EmbeddedCluster, vm: string): void {
  const guest = cluster.guests.named(vm);
  const boot = guest.holder?.boot;
  const { domains } = cluster.host(boot?.host ?? '');
  const domain = domains.get(guest.uuid);
  if (boot === undefined || domain === undefined) throw new Error(`${vm} does not run`);
  const before = guest.disk;
  cluster.guests.addLayer(guest, `${before}.snapshot`);
  const xml = domain.content.xml.replace(before, guest.disk);
  domains.set(guest.uuid, { ...domainOf({ ...domain.content, xml }), autostart: domain.autostart });
  cluster.vmsChanged(boot);
}

export const tamperedText = (text: string): string => text.replace('vmbr0', 'vmbr9');

export interface ChangedDefinition {
  path: string;
  before: string;
}

/**
 * Changes the definition of a VM on every quorum disk that holds it, without using any host. Returns the
 * previous texts.
 */
export async function changeDefinition(
  cluster: EmbeddedCluster,
  vm: string,
  change: (text: string) => string,
): Promise<ChangedDefinition[]> {
  const { files } = cluster.options;
  const { uuid } = cluster.guests.named(vm);
  const changed: ChangedDefinition[] = [];
  for (const { folder } of cluster.disks.values()) {
    const path = join(folder, 'definitions', `${uuid}.json`);
    let before: string;
    try {
      before = await files.readFile(path, 'utf8');
    } catch {
      continue;
    }
    await overwrite(cluster, path, change(before));
    changed.push({ path, before });
  }
  return changed;
}

export async function overwrite(cluster: EmbeddedCluster, path: string, text: string): Promise<void> {
  const file = await cluster.options.files.open(path, 'w', 0o600);
  await file.writeFile(text);
  await file.close();
}

const copyOf = ({ folder }: SharedDisk): string => `${folder}.snapshot`;

/** Takes a storage snapshot of a quorum disk. */
export async function snapshotDisk(cluster: EmbeddedCluster, home: string): Promise<void> {
  const disk = diskOf(cluster, home);
  await replaceFolder(cluster.options.files, disk.folder, copyOf(disk));
}

/** Restores the content that a quorum disk had at its last snapshot. */
export async function restoreDisk(cluster: EmbeddedCluster, home: string): Promise<void> {
  const disk = diskOf(cluster, home);
  await replaceFolder(cluster.options.files, copyOf(disk), disk.folder);
}

async function replaceFolder(files: Files, from: string, to: string): Promise<void> {
  await files.rm(to, { recursive: true, force: true });
  await files.mkdir(to, { recursive: true });
  for (const name of await files.readdir(from)) {
    const [source, target] = [join(from, name), join(to, name)];
    if ((await files.stat(source)).isDirectory()) {
      await replaceFolder(files, source, target);
      continue;
    }
    const file = await files.open(target, 'w', 0o600);
    await file.writeFile(await files.readFile(source));
    await file.close();
  }
}

function diskOf(cluster: EmbeddedCluster, home: string): SharedDisk {
  const disk = cluster.disks.get(home);
  if (disk === undefined) throw new Error(`${home} has no quorum disk`);
  return disk;
}
