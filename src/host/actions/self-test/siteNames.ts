import { isIP } from 'node:net';
import { serverOf, sharedFileSystems } from '../../../contract/host-api/sharedFileSystems.ts';
import { libvirtPaths } from '../../adapters/linux/libvirt/paths.ts';
import { configOf, type Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import type { Mount } from '../../ports/machine.ts';
import { namesIn } from '../../util/filesIfThere.ts';
import { lastSeenVms } from '../../wanted/vmLists.ts';

/** The report matters most on a host where something fails, so it does without a list that cannot be read. */
const orNone = <T>(list: Promise<T[]>): Promise<T[]> => list.catch(() => []);

/** Collects the names that the admins of this site have chosen, so that a report can hide them. */
export async function siteNames(host: Host): Promise<string[]> {
  const {
    nodeName,
    clusterName,
    clusterId,
    quorumDisks,
    dispatch,
    sharedFolders = [],
  } = await configOf(host);
  const { machine, hypervisor } = host;
  const mounts = await orNone(machine.mounts());
  const machines = [
    nodeName,
    (await machine.identity()).hostname,
    ...quorumDisks.map(({ home }) => home),
    ...Object.entries(dispatch?.hosts ?? {}).flat(2),
    ...mounts.flatMap((mount) => serverOf(mount) ?? []),
  ];
  return [
    clusterName,
    clusterId,
    ...sharedFolders,
    ...machines.flatMap((name) => (isIP(name) === 0 ? [name, ...name.split('.', 1)] : name)),
    ...[...(await lastSeenVms(host)).values()].map(({ name }) => name),
    ...mounts.flatMap(namesOfMount),
    ...(await orNone(hypervisor.vms())).flatMap(namesOfVm),
    ...(await orNone(machine.thinPools())).flatMap(({ name }) => name.split('/').slice(2)),
    ...(await orNone(machine.networkCards().then(({ bridges }) => bridges))),
    ...(await definedIn(libvirtPaths.pools)),
    ...(await definedIn(libvirtPaths.networks)),
  ];
}

/** libvirt's files also name what is stopped, and can be read while libvirt does not answer. */
const definedIn = async (folder: string): Promise<string[]> =>
  (await orNone(namesIn(folder))).flatMap((file) => /^(.+)\.xml$/s.exec(file)?.[1] ?? []);

function namesOfMount({ folder, fsType, source }: Mount): string[] {
  if (fsType === 'zfs') return [source, ...source.split('/', 1)];
  return sharedFileSystems.has(fsType) ? [folder, source] : [];
}

function namesOfVm({ name, spec }: VmRecord): string[] {
  const disks = spec.disks.flatMap(({ source }) => {
    if (source?.kind === 'volume') return [source.pool, source.volume];
    if (source?.kind === 'network') return [source.name, ...source.name.split('/', 1)];
    return source?.kind === 'file' ? source.path : [];
  });
  return [name, ...disks, ...spec.nics.flatMap((nic) => (nic.kind === 'network' ? nic.network : []))];
}
