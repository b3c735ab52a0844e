import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { disksFromPoints, pointNameSchema } from '../../contract/backups/pointPlace.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import type { Link } from '../esxi/link.ts';
import { readConfig } from '../esxi/vmxText.ts';
import { noteWrite } from '../world/bitmaps.ts';
import { type Guest, isSuspended } from '../world/boot.ts';
import { diskKey } from '../world/guests.ts';

/** A disk of a VM as the world knows it, whatever the hosts believe. Hosts that are off count too. */
export interface Copy {
  platform: 'kvm' | 'esxi';
  /** Its path, after `HOST:` if it is local. On ESXi, that of the `.vmx`. */
  disk: string;
  definedOn: string[];
  /** Hosts whose hypervisor would start it at boot. */
  autostartOn: string[];
  runsOn: string[];
  /** The numbers that `writeData` has put on this disk, and on those from which it was copied. */
  data: number[];
  /** The restore point that it still needs. */
  fromPoint?: string | undefined;
}

/** The numbers are bytes of the disk, so backups and restores carry them. In block 0, where guests write nothing else. */
const ledger = { offset: 8192, length: 8192 };

const dataIn = (bytes: Buffer): number[] => (bytes.toString('latin1').match(/\d+/g) ?? []).map(Number);
export const dataOfLink = (link: Link): number[] => dataIn(link.read(ledger.offset, ledger.length));

function bytesOf(data: readonly number[]): Buffer {
  const bytes = Buffer.from(data.join(' '));
  if (bytes.length > ledger.length) throw new Error(`a disk has no room for ${data.length} numbers`);
  return bytes;
}

function withDescriptor(path: string, flags: string, work: (descriptor: number) => void): void {
  const descriptor = openSync(path, flags);
  try {
    work(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

export function dataOfFile(path: string): number[] {
  const bytes = Buffer.alloc(ledger.length);
  if (existsSync(path))
    withDescriptor(path, 'r', (file) => readSync(file, bytes, 0, ledger.length, ledger.offset));
  return dataIn(bytes);
}

const registrations = ({ esxi }: EmbeddedCluster) =>
  [...esxi.hosts.values()].flatMap(({ vms }) => [...vms.values()]);

/** Each copy of the VM that executes now adds the `next` number to its disk. */
export function writeData(cluster: EmbeddedCluster, uuid: string, next: () => number): void {
  for (const guest of cluster.guests.copiesOf(uuid)) {
    const { holder, disk, localTo } = guest;
    if (holder?.state !== 'running' || isSuspended(holder)) continue;
    // By default QEMU passes such errors on to the guest, so the VM still counts as running.
    if (cluster.hosts.get(localTo ?? '')?.dataDisk?.stopsGuests === true) continue;
    const path = cluster.at(disk, localTo);
    const bytes = bytesOf([...dataOfFile(path), next()]);
    withDescriptor(path, 'r+', (file) => writeSync(file, bytes, 0, bytes.length, ledger.offset));
    noteWrite(guest, 0);
  }
  for (const { config, run } of registrations(cluster)) {
    if (config?.uuid !== uuid || run === undefined || run.writers.length === 0) continue;
    const [link] = run.links;
    link?.write(ledger.offset, bytesOf([...dataOfLink(link), next()]));
  }
}

/** One entry for each process of the VM. Reads no disk. */
export const hostsRunning = (cluster: EmbeddedCluster, uuid: string): string[] => [
  ...registrations(cluster).flatMap(({ host, config, run }) =>
    config?.uuid === uuid && run?.phase === 'running' ? host.name : [],
  ),
  ...[...cluster.hosts.values()].flatMap(({ name, boot }) =>
    boot?.instances.has(uuid) === true ? name : [],
  ),
];

/** Every disk that exists and that a definition of this VM has named. */
export const copiesOf = (cluster: EmbeddedCluster, uuid: string): Copy[] => [
  ...esxiCopies(cluster, uuid),
  ...cluster.guests
    .copiesOf(uuid)
    .filter(({ holder, disk, localTo }) => holder !== undefined || cluster.guests.hasFile(disk, localTo))
    .map((guest) => kvmCopy(cluster, guest)),
];

function kvmCopy(cluster: EmbeddedCluster, guest: Guest): Copy {
  const defined = [...cluster.hosts.values()].flatMap(({ name: host, domains }) => {
    const domain = domains.get(guest.uuid);
    const source = domain?.spec.disks[0]?.source;
    const isIt = source?.kind === 'file' && cluster.guests.on(source.path, host) === guest;
    return domain !== undefined && isIt ? [{ ...domain, host }] : [];
  });
  const [needed] = (guest.pulled ?? 0) < 1 ? defined.flatMap(({ spec }) => disksFromPoints(spec.disks)) : [];
  return {
    platform: 'kvm',
    disk: diskKey(guest.disk, guest.localTo),
    definedOn: defined.map(({ host }) => host),
    autostartOn: defined.flatMap(({ host, autostart }) => (autostart ? host : [])),
    runsOn: [guest.holder, guest.rival].flatMap((instance) => instance?.boot.host ?? []),
    data: dataOfFile(cluster.at(guest.disk, guest.localTo)),
    fromPoint: needed?.from.point,
  };
}

function esxiCopies(cluster: EmbeddedCluster, uuid: string): Copy[] {
  const files = new Map([...cluster.esxi.datastores.values()].flatMap((store) => [...store.files]));
  return [...files].flatMap(([path, { bytes }]): Copy[] => {
    const config = path.endsWith('.vmx') ? readConfig(path, bytes) : undefined;
    const link = files.get(config?.disks[0]?.file ?? '')?.link;
    if (config?.uuid !== uuid || link === undefined) return [];
    const vms = registrations(cluster).filter(({ vmx }) => vmx === path);
    return [
      {
        platform: 'esxi',
        disk: path,
        definedOn: vms.map(({ host }) => host.name),
        autostartOn: vms.flatMap(({ host, autostart }) => (autostart ? host.name : [])),
        runsOn: vms.flatMap(({ host, run }) => (run?.phase === 'running' ? host.name : [])),
        data: dataOfLink(link),
      },
    ];
  });
}

/** The restore points of a VM in a repository, oldest first, with the data of their first disk. */
export function pointsOf(
  cluster: EmbeddedCluster,
  repository: string,
  uuid: string,
): { name: string; data: number[] }[] {
  const folder = cluster.at(`${repository}/${uuid}`);
  const names = existsSync(folder) ? readdirSync(folder).sort() : [];
  return names
    .filter((name) => pointNameSchema.safeParse(name).success)
    .sort((a, b) => numberOfPoint(join(folder, a)) - numberOfPoint(join(folder, b)))
    .map((name) => {
      const image = readdirSync(join(folder, name))
        .sort()
        .find((file) => file.endsWith('.raw'));
      return { name, data: image === undefined ? [] : dataOfFile(join(folder, name, image)) };
    });
}

/** Points are ordered by their numbers, since a clock may have been set back. A damaged one comes first. */
function numberOfPoint(folder: string): number {
  const path = join(folder, 'manifest.json');
  return Number(/"number": ?(\d+)/.exec(existsSync(path) ? readFileSync(path, 'utf8') : '')?.[1] ?? 0);
}
