import type { Finding } from '../../contract/finding.ts';
import type { VmsSection } from '../../contract/host-api/hostState.ts';
import {
  storageErrorPercent,
  storageWarningPercent,
  usedPercent,
  type VmStorage,
} from '../../contract/host-api/storage.ts';
import { listed } from '../../contract/listed.ts';
import { formatBytes } from '../../util/words.ts';
import type { Cluster } from './clusters.ts';
import type { HostIdentity } from './hosts.ts';
import type { VmProblem } from './vmProblem.ts';

/** Storage that holds VM disks. Storage shared by several hosts is one row. */
export interface VmStorageRow {
  key: string;
  folder: string;
  source: string;
  shared: boolean;
  /** The hosts that report it, live ones first. */
  hosts: HostIdentity[];
  /** Null if it answers none of them. */
  space: VmStorage['space'];
  /** Connected hosts that get no answer from it. Their VMs hang, even if it answers other hosts. */
  silentOn: HostIdentity[];
  live: boolean;
}

/** Fullest first. */
export function vmStorageRows(cluster: Cluster, sections: Record<string, VmsSection>): VmStorageRow[] {
  const rows = new Map<string, VmStorageRow>();
  const hosts = cluster.hosts.flatMap(({ host }) => host ?? []);
  for (const host of [...hosts].sort((a, b) => Number(isLive(b)) - Number(isLive(a)))) {
    for (const { folder, source, shared, space } of sections[host.id]?.storage ?? []) {
      const key = shared ? source : `${host.id} ${folder}`;
      const known = rows.get(key);
      const silentOn = isLive(host) && space === null ? [host] : [];
      if (known === undefined) {
        const live = isLive(host);
        rows.set(key, { key, folder, source, shared, space, silentOn, hosts: [host], live });
      } else if (isLive(host) || !known.live) {
        known.hosts.push(host);
        known.silentOn.push(...silentOn);
        known.space ??= space;
      }
    }
  }
  return [...rows.values()].sort((a, b) => fullness(b) - fullness(a) || a.folder.localeCompare(b.folder));
}

const isLive = ({ freshness }: HostIdentity): boolean => freshness === 'live';
const fullness = ({ space }: VmStorageRow): number => (space === null ? 101 : usedPercent(space));

/** Storage that is filling up or does not answer, except what is already in `told`. */
export const storageProblems = (rows: readonly VmStorageRow[], told: ReadonlySet<string>): VmProblem[] =>
  rows
    .filter(({ live, folder }) => live && !told.has(folder))
    .flatMap((row) => [...silenceOf(row), ...fullnessOf(row)]);

function silenceOf({ folder, source, silentOn, shared }: VmStorageRow): VmProblem[] {
  const [host] = silentOn;
  if (host === undefined) return [];
  const names = silentOn.map(({ name }) => name);
  const finding = {
    ...({ id: 'vm-storage-silent', severity: 'error', subject: folder } as const),
    ...(shared ? {} : { host: host.name }),
    title: `${listed(names)} ${names.length === 1 ? 'gets' : 'get'} no answer from ${folder}, which holds disks of VMs`,
    cause: `${source} did not answer in time.`,
    remedy: `Check the storage and the path to it. On ${host.name}: df ${folder}.`,
  };
  return [{ host, finding }];
}

function fullnessOf({ folder, space, shared, hosts }: VmStorageRow): VmProblem[] {
  const host = shared ? null : (hosts[0] ?? null);
  const used = space === null ? 0 : usedPercent(space);
  if (space === null || used < storageWarningPercent) return [];
  const finding: Finding = {
    id: 'vm-storage-full',
    subject: folder,
    ...(host === null ? {} : { host: host.name }),
    severity: used < storageErrorPercent ? ('warning' as const) : ('error' as const),
    title: `${folder} is ${Math.floor(used)} % full`,
    cause: `${formatBytes(space.free)} free. When it is full, VMs that write to it are paused.`,
    remedy: 'Delete old images and snapshots, or enlarge it.',
  };
  return [{ host, finding }];
}
