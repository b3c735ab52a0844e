import { basename, dirname } from 'node:path/posix';
import { z } from 'zod';
import { child, children, element, parseAll, text } from '../../../../src/util/xml.ts';
import type { RemoteHost } from '../../ssh/remoteHost.ts';
import { type Probe, parseJson, probeOf } from './probe.ts';

export interface Mount {
  folder: string;
  fsType: string;
  source: string;
}

/** Where the VMs of one host store their disks. */
export interface HostStorage {
  hostId: string;
  remote: RemoteHost;
  mounts: readonly Mount[];
  disks: readonly { vm: string; folder: string }[];
  /** Block devices that are disks of VMs. */
  devices?: readonly string[];
  /** libvirt storage pools that are folders. */
  pools: readonly { name: string; folder: string }[];
}

/** Rejects with the reason if the host does not answer. */
export async function hostStorage(hostId: string, remote: RemoteHost): Promise<HostStorage> {
  const probe = probeOf(remote);
  const [mounts, definitions] = await Promise.all([mountsOf(probe), definitionsOf(probe)]);
  return { hostId, remote, mounts, ...definitions };
}

const findmntSchema = z.object({
  filesystems: z.array(z.object({ target: z.string(), fstype: z.string(), source: z.string().nullable() })),
});

export async function mountsOf(probe: Probe): Promise<Mount[]> {
  const json = await probe.output('findmnt', '--json', '--list', '--output', 'TARGET,FSTYPE,SOURCE');
  return parseJson(findmntSchema, json, probe.label, 'findmnt').filesystems.map((mount) => ({
    folder: mount.target,
    fsType: mount.fstype,
    source: mount.source ?? '',
  }));
}

/** Reads libvirt's own files: one command gets all of them, even while libvirt is not running. */
const DEFINITIONS = [
  ...['find', '/etc/libvirt/qemu', '/etc/libvirt/storage', '-maxdepth', '1', '-name', '*.xml'],
  ...['-exec', 'cat', '{}', '+'],
];

async function definitionsOf(probe: Probe): Promise<Pick<HostStorage, 'disks' | 'pools' | 'devices'>> {
  try {
    // `find` fails if one of the folders is missing, but its output is still valid.
    return readDefinitions((await probe.xml(...DEFINITIONS)).stdout);
  } catch {
    // The definitions are only used for suggestions. If the host does not answer at all, the other queries
    // report it.
    return { disks: [], pools: [] };
  }
}

/** Reads any number of concatenated domains and pools. Skips those that are invalid or have no disk. */
export function readDefinitions(xml: string): Pick<HostStorage, 'disks' | 'pools' | 'devices'> {
  const all = element('all', {}, parseAll(xml));
  const targets = children(all, 'pool').map((pool) => ({
    name: text(child(pool, 'name')),
    folder: text(child(pool, 'target', 'path')),
  }));
  // Pools of disks and logical volumes contain devices, not folders.
  const pools = targets.filter(
    ({ name, folder }) => name !== '' && folder.startsWith('/') && !folder.startsWith('/dev'),
  );
  const disks = children(all, 'domain').flatMap((domain) => {
    const vm = text(child(domain, 'name'));
    return children(child(domain, 'devices'), 'disk').flatMap((disk) => {
      const { file, pool } = child(disk, 'source')?.attributes ?? {};
      const folder =
        file === undefined ? pools.find(({ name }) => name === pool)?.folder : folderOf(file, vm);
      return vm === '' || (disk.attributes.device ?? 'disk') !== 'disk' || folder === undefined
        ? []
        : [{ vm, folder }];
    });
  });
  const devices = children(all, 'domain')
    .flatMap((domain) => children(child(domain, 'devices'), 'disk'))
    .flatMap((disk) => {
      const { dev, pool, volume } = child(disk, 'source')?.attributes ?? {};
      const path = dev ?? `${targets.find(({ name }) => name === pool)?.folder}/${volume}`;
      return path.startsWith('/dev/') ? path : [];
    });
  return { disks, pools, devices };
}

/** If a VM has a folder of its own, returns the parent of that folder. */
function folderOf(file: string, vm: string): string {
  const folder = dirname(file);
  return basename(folder) === vm ? dirname(folder) : folder;
}
