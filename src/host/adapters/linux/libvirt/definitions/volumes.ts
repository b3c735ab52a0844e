import { MinimeError } from '../../../../../contract/errors.ts';
import { attribute, child, parseXml, text } from '../../../../../util/xml.ts';
import { unknownSpec, type VmSource, type VmSpec } from '../../../../ports/hypervisor.ts';
import type { Virsh } from '../virsh.ts';

/**
 * Types of storage pools whose volumes are block devices, followed by those accessed over the network without
 * a device.
 */
const blockPools = ['disk', 'iscsi', 'logical', 'mpath', 'scsi', 'zfs'];
const networkPools = ['rbd', 'sheepdog', 'gluster', 'iscsi-direct', 'vstorage'];

/** libvirt accesses the volume itself, which may be on dead storage. */
const answerMs = 3000;

/** To read a pool, libvirt opens every image in it. */
const refreshMs = 20_000;

/**
 * Like `resolveVolumes`, for a VM that is about to start. libvirt lists the volumes of a pool only when it is told to, so it
 * misses those that another host has created since. And a pool does not start with its host if its storage comes later.
 */
export async function findVolumes(virsh: Virsh, spec: VmSpec): Promise<VmSpec> {
  const found = await resolveVolumes(virsh, spec);
  const pools = new Set(found.disks.flatMap(({ source }) => (source?.kind === 'volume' ? source.pool : [])));
  if (pools.size === 0) return found;
  const stopped = (await virsh.run(['pool-list', '--inactive', '--autostart', '--name']))
    .split('\n')
    .map((line) => line.trim());
  for (const pool of pools) {
    // The volume then stays unknown, which the caller reports.
    await virsh
      .run([stopped.includes(pool) ? 'pool-start' : 'pool-refresh', '--pool', pool], refreshMs)
      .catch(() => undefined);
  }
  return await resolveVolumes(virsh, found);
}

/** Replaces volumes of storage pools by the files, devices or network disks behind them. */
export async function resolveVolumes(virsh: Virsh, spec: VmSpec): Promise<VmSpec> {
  if (!spec.disks.some((disk) => disk.source?.kind === 'volume')) return spec;
  const disks = await Promise.all(
    spec.disks.map(async (disk) =>
      disk.source?.kind === 'volume'
        ? { ...disk, source: await resolve(virsh, disk.source.pool, disk.source.volume) }
        : disk,
    ),
  );
  return { ...spec, disks };
}

/** Like `findVolumes`, for one source. */
export async function findVolume(virsh: Virsh, source: VmSource): Promise<VmSource> {
  const disks = [{ target: '', device: 'disk', optional: false, source } as const];
  return (await findVolumes(virsh, { ...unknownSpec, disks })).disks[0]?.source ?? source;
}

/** Undefined unless the pool exists and its volumes are files. */
export async function folderOfPool(virsh: Virsh, pool: string): Promise<string | undefined> {
  const xml = await virsh.run(['pool-dumpxml', '--pool', pool], answerMs).catch(() => undefined);
  const described = xml === undefined ? undefined : parseXml(xml, 'pool');
  if ([...blockPools, ...networkPools].includes(attribute(described, 'type'))) return undefined;
  return text(child(described, 'target', 'path')) || undefined;
}

async function resolve(virsh: Virsh, pool: string, volume: string): Promise<VmSource> {
  try {
    const type = attribute(
      parseXml(await virsh.run(['pool-dumpxml', '--pool', pool], answerMs), 'pool'),
      'type',
    );
    if (networkPools.includes(type)) return { kind: 'network', protocol: type, name: `${pool}/${volume}` };
    const described = parseXml(
      await virsh.run(['vol-dumpxml', '--vol', volume, '--pool', pool], answerMs),
      'volume',
    );
    const path = text(child(child(described, 'target'), 'path'));
    return { kind: blockPools.includes(type) ? 'block' : 'file', path };
  } catch (error) {
    if (!(error instanceof MinimeError) || error.kind === 'unreachable') throw error;
    // The pool is stopped or gone, or its storage is dead. That is a problem of this VM, and must not hide
    // the others.
    return { kind: 'volume', pool, volume };
  }
}
