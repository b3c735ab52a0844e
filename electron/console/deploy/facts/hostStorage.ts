import { basename, dirname } from 'node:path/posix';
import { XMLParser } from 'fast-xml-parser';
import { z } from 'zod';
import { xmlParserOptions } from '../../../../src/contract/xmlOptions.ts';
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

async function definitionsOf(probe: Probe): Promise<Pick<HostStorage, 'disks' | 'pools'>> {
  try {
    // `find` fails if one of the folders is missing, but its output is still valid.
    return readDefinitions((await probe.xml(...DEFINITIONS)).stdout);
  } catch {
    // The definitions are only used for suggestions. If the host does not answer at all, the other queries
    // report it.
    return { disks: [], pools: [] };
  }
}

const parser = new XMLParser({
  ...xmlParserOptions,
  ignoreAttributes: false,
  attributeNamePrefix: '',
  parseAttributeValue: false,
  parseTagValue: false,
  isArray: (name, _path, _isLeaf, isAttribute) => !isAttribute && ['domain', 'pool', 'disk'].includes(name),
});
const sourceSchema = z.object({ file: z.string().optional(), pool: z.string().optional() }).catch({});
const diskSchema = z.object({ device: z.string().default('disk'), source: sourceSchema.default({}) });
const domainSchema = z.object({
  name: z.string(),
  devices: z.object({ disk: z.array(diskSchema) }),
});
const poolSchema = z.object({ name: z.string(), target: z.object({ path: z.string().startsWith('/') }) });
const definitionsSchema = z.object({
  domain: z.array(z.unknown()).default([]),
  pool: z.array(z.unknown()).default([]),
});

/** Reads any number of concatenated domains and pools. Skips those that are invalid or have no disk. */
export function readDefinitions(xml: string): Pick<HostStorage, 'disks' | 'pools'> {
  const all = definitionsSchema.parse(parser.parse(xml));
  const pools = all.pool.flatMap((one) => {
    const pool = poolSchema.safeParse(one).data;
    // Pools of disks and logical volumes contain devices, not folders.
    return pool === undefined || pool.target.path.startsWith('/dev')
      ? []
      : [{ name: pool.name, folder: pool.target.path }];
  });
  const disks = all.domain.flatMap((one) => {
    const domain = domainSchema.safeParse(one).data;
    return (domain?.devices.disk ?? []).flatMap(({ device, source }) => {
      const folder =
        source.file === undefined
          ? pools.find((pool) => pool.name === source.pool)?.folder
          : folderOf(source.file, domain?.name ?? '');
      return device !== 'disk' || folder === undefined ? [] : [{ vm: domain?.name ?? '', folder }];
    });
  });
  return { disks, pools };
}

/** If a VM has a folder of its own, returns the parent of that folder. */
function folderOf(file: string, vm: string): string {
  const folder = dirname(file);
  return basename(folder) === vm ? dirname(folder) : folder;
}
