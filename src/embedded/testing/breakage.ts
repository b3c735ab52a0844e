import { join } from 'node:path';
import type { Files } from '../../host/ports/files.ts';
import { diskOf } from '../breakage.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import { domainOf } from '../world/domains.ts';
import { type GuestNote, readNote, withFile } from '../world/guestDisks.ts';
import type { SharedDisk } from '../world/sharedStorage.ts';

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

/** The VM's owner cuts its power. */
export async function powerOffVm(cluster: EmbeddedCluster, vm: string): Promise<void> {
  const { holder, uuid } = cluster.guests.named(vm);
  if (holder !== undefined) await cluster.powerOf(holder.boot).off(uuid);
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

export const readGuestDisk = (path: string): Promise<GuestNote | undefined> => withFile(path, 'r', readNote);
