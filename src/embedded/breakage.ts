import { join } from 'node:path';
import type { PackageFault, UpdateOffer } from '../contract/console-api/embedded.ts';
import { MinimeError } from '../contract/errors.ts';
import { deleteAllBackups } from './backup/embeddedVault.ts';
import type { EmbeddedCluster } from './embeddedCluster.ts';
import type { Boot, Instance } from './world/boot.ts';
import type { StartFault } from './world/embeddedHost.ts';
import { publish, setFault } from './world/hostPackages.ts';
import { type DiskFault, isShared, quorumDiskBytes, type SharedDisk } from './world/sharedStorage.ts';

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

/** The mirror publishes updates. A host learns of them when it fetches its lists. */
export function offerUpdates(cluster: EmbeddedCluster, offer: UpdateOffer): void {
  for (const { packages } of cluster.hosts.values()) publish(packages, offer);
}

export function setPackageFault(
  cluster: EmbeddedCluster,
  host: string,
  fault: PackageFault,
  isThere: boolean,
): void {
  setFault(cluster.host(host).packages, fault, isThere);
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
  const { disk, localTo } = cluster.guests.named(vm);
  if (cluster.guests.deleted.has(disk)) return;
  crashVm(cluster, vm);
  cluster.guests.deleted.add(disk);
  await cluster.options.files.rename(cluster.at(disk, localTo), `${cluster.at(disk, localTo)}.deleted`);
}

export async function bringBackVmDisk(cluster: EmbeddedCluster, vm: string): Promise<void> {
  const { disk, localTo } = cluster.guests.named(vm);
  if (!cluster.guests.deleted.has(disk)) return;
  await cluster.options.files.rename(`${cluster.at(disk, localTo)}.deleted`, cluster.at(disk, localTo));
  cluster.guests.deleted.delete(disk);
}

/** The VM's owner shuts it down from inside. */
export function shutDownVm(cluster: EmbeddedCluster, vm: string): void {
  const { holder, uuid } = cluster.guests.named(vm);
  if (holder !== undefined) cluster.powerOf(holder.boot).shutdown(uuid);
}

export function crashVm(cluster: EmbeddedCluster, vm: string): void {
  const { holder, uuid } = cluster.guests.named(vm);
  if (holder !== undefined) cluster.powerOf(holder.boot).crash(uuid);
}

/** Silences the guest of a running VM, or with undefined lets it continue. */
export function silenceGuest(
  cluster: EmbeddedCluster,
  vm: string,
  why: NonNullable<Instance['silent']>['why'] | undefined,
): void {
  const { holder } = cluster.guests.named(vm);
  if (holder?.state !== 'running') return;
  holder.silent = why && { why, since: holder.silent?.since ?? cluster.options.clock.elapsed() };
  cluster.tell(holder.boot.host, `the guest of ${vm} ${why === undefined ? 'continues' : 'falls silent'}`);
  cluster.options.onChange?.();
}

/** The watchdog of a running VM resets its guest, in the same process. */
export function resetGuest(cluster: EmbeddedCluster, vm: string): void {
  silenceGuest(cluster, vm, undefined);
  for (const listener of [...(cluster.guests.named(vm).holder?.boot.hypervisorListeners ?? [])])
    listener({ kind: 'changed', guest: { vm, what: 'watchdog-reset' } });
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

export function diskOf(cluster: EmbeddedCluster, home: string): SharedDisk {
  const disk = cluster.disks.get(home);
  if (disk === undefined) throw new Error(`${home} has no quorum disk`);
  return disk;
}

/** Root on this host deletes all backups that he can, and the disks of the VMs on KVM. */
export async function intrude(cluster: EmbeddedCluster, name: string): Promise<void> {
  const { boot } = cluster.host(name);
  if (boot === undefined || boot.life.over)
    throw new MinimeError({
      kind: 'conflict',
      message: `${name} does not run.`,
      remedy: 'Choose another host.',
    });
  const { host, life } = cluster.program(boot);
  await deleteAllBackups(cluster, host).finally(() => life.end());
  for (const vm of cluster.guests.vms().filter(({ disk }) => isShared(disk)))
    await deleteVmDisk(cluster, vm.name);
}
