import { join } from 'node:path';
import { z } from 'zod';
import { nextStamp } from '../../contract/cluster/failover.ts';
import type { DispatchCallParams } from '../../contract/host-api/dispatchProtocol.ts';
import { type ListedVm, type VmList, vmListSchema } from '../../contract/host-api/vmList.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import type { Sighting } from '../../contract/vm/copies.ts';
import { minuteMs } from '../../util/units.ts';
import { clusterHosts, configOf, type Host, nodeNameOf } from '../host.ts';
import { type NamedVm, standingOf, vmxOfCopy } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { mkdir } from '../util/files.ts';
import { namesIn, readIfExists } from '../util/filesIfThere.ts';
import { parseJson } from '../util/json.ts';
import { writeStored } from '../util/storedFile.ts';
import { vmMark } from '../util/vmMark.ts';

/**
 * This host keeps on its own disk the list of VMs that each Linux host has last sent. The list of a host that
 * has left the cluster stays. The `stamp` of a list is the time of its last change, and only the host that it
 * describes sets it.
 */

const fileSchema = vmListSchema.extend({ format: z.literal(1) });

export const vmListsFolder = async (host: Host): Promise<string> =>
  join(host.paths.state, 'vm-lists', encodeURIComponent((await configOf(host)).clusterId));

/**
 * Caches the file of each host as it was last read, by host name. Each sync reads the lists of all hosts, and
 * few have changed.
 */
const parsed = new Map<string, { text: string; list: VmList | undefined }>();

/**
 * Returns the list of the host `home`, or undefined if it is missing or damaged. The result is cached, so the
 * caller must not change it.
 */
export async function storedVmList(host: Host, home: string): Promise<VmList | undefined> {
  const text = await readIfExists(join(await vmListsFolder(host), `${home}.json`));
  if (text === undefined) return undefined;
  const known = parsed.get(home);
  if (known?.text === text) return known.list;
  const found = fileSchema.safeParse(parseJson(text)).data;
  const list = found && { vms: found.vms, stamp: found.stamp };
  parsed.set(home, { text, list });
  return list;
}

export const readVmList = async (host: Host, home: string): Promise<ListedVm[]> =>
  (await storedVmList(host, home))?.vms ?? [];

async function saveVmList(host: Host, home: string, { vms, stamp }: VmList): Promise<void> {
  if (isSameJson(await storedVmList(host, home), { vms, stamp })) return;
  const folder = await vmListsFolder(host);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writeStored(join(folder, `${home}.json`), fileSchema, { format: 1, vms, stamp });
}

export async function saveOwnVmList(host: Host, vms: ListedVm[]): Promise<void> {
  const self = await nodeNameOf(host);
  const before = await storedVmList(host, self);
  if (!isSameJson(before?.vms, vms))
    await saveVmList(host, self, { vms, stamp: nextStamp(host.clock.now(), before?.stamp) });
}

/**
 * Returns the ID of this host's copy of a VM by its own list, for when libvirt does not answer. Undefined if
 * the list names none, or cannot be read.
 */
export async function listedCopyId(host: Host, uuid: string): Promise<string | undefined> {
  try {
    return (await readVmList(host, await nodeNameOf(host))).find((vm) => vm.uuid === uuid)?.copyId;
  } catch (error) {
    host.log.warn({ error, uuid }, 'cannot read which copy of a VM this host has');
    return undefined;
  }
}

/** False until this host has made a list of its VMs in this cluster. */
export const hasOwnVmList = async (host: Host): Promise<boolean> =>
  (await storedVmList(host, await nodeNameOf(host))) !== undefined;

/**
 * Marks a VM as not wanted in the stored list of the host `home`, after an admin has left the VM off. A host
 * that is down cannot correct its list itself. Never rejects.
 */
export async function listAsOff(host: Host, home: string, uuid: string): Promise<void> {
  try {
    const { vms = [], stamp = 0 } = (await storedVmList(host, home)) ?? {};
    if (vms.some((vm) => vm.uuid === uuid && vm.wanted))
      await saveVmList(host, home, {
        stamp,
        vms: vms.map((vm) => (vm.uuid === uuid ? { ...vm, wanted: false, unsaved: undefined } : vm)),
      });
  } catch (error) {
    host.log.info({ error }, `cannot change the list of the VMs of ${home}`);
  }
}

export const listedHosts = async (host: Host): Promise<string[]> =>
  (await namesIn(await vmListsFolder(host))).flatMap((name) => /^(.+)\.json$/.exec(name)?.[1] ?? []).sort();

/**
 * Stores the sender's own list, and the lists of absent hosts that it passes on. A list that is passed on
 * replaces only an older one, and never this host's own.
 */
export async function receiveVmLists(
  host: Host,
  sender: string,
  { absent, ...own }: DispatchCallParams<'host.vms'>,
): Promise<void> {
  await saveVmList(host, sender, own);
  const self = await nodeNameOf(host);
  for (const list of absent)
    if (list.host !== self && list.stamp > ((await storedVmList(host, list.host))?.stamp ?? -1))
      await saveVmList(host, list.host, list);
}

export interface LastSeenVm extends ListedVm {
  host: string;
  /** True if the VM has also run on another host that still lists it, and whose quorum disk may have it. */
  isListedTwice: boolean;
}

/**
 * Returns each listed VM by UUID, with the host that began to run it last. Outdated copies are left out.
 * Never rejects, because these lists must never make a failover fail.
 */
export async function lastSeenVms(host: Host): Promise<Map<string, LastSeenVm>> {
  const seen = new Map<string, LastSeenVm>();
  try {
    if ((await host.config()) === undefined) return seen;
    const record = await knownCopies(host);
    for (const home of await listedHosts(host)) {
      for (const vm of await readVmList(host, home)) {
        if (standingOf(record.get(vm.uuid), vm.copyId) === 'outdated') continue;
        const other = seen.get(vm.uuid);
        // `since` is when the VM last became wanted on that host, and 0 if it has never run there. A VM with
        // `movedTo` has moved to a host whose own list does not show it yet.
        const last =
          other === undefined || vm.since > other.since ? { ...vm, host: vm.movedTo ?? home } : other;
        const hasRunOnBoth = other !== undefined && Math.min(other.since, vm.since) > 0;
        const isListedTwice = other?.isListedTwice === true || hasRunOnBoth;
        seen.set(vm.uuid, { ...last, isListedTwice });
      }
    }
  } catch (error) {
    host.log.warn({ error }, 'cannot read the lists of VMs');
  }
  return seen;
}

/**
 * Returns the VMs of the cluster that should run, and that neither this host nor a heartbeat shows. Needs no
 * engine, no libvirt and no quorum disk. Never rejects. `mayHaveStarted` returns true for a host whose list
 * is known to be old, so that the VMs which it lists as off count too.
 */
export async function missingVms(
  host: Host,
  mayHaveStarted: (home: string) => boolean = () => false,
): Promise<(NamedVm & { host: string })[]> {
  const [seen, heard, processes, cluster] = await Promise.all([
    lastSeenVms(host),
    host.heartbeats.heard(),
    // If the processes cannot be listed, more VMs count as missing, never fewer.
    host.hypervisor.processes().catch(() => []),
    // A configuration that cannot be read has a finding of its own, and leaves no host to report on.
    clusterHosts(host).catch(() => undefined),
  ]);
  // A heartbeat names the VMs that run on its host by marks, which are short hashes of their UUIDs.
  const running = new Set([
    ...processes.map(vmMark),
    ...heard.flatMap(({ state, last }) => (state === 'beating' ? (last?.marks ?? []) : [])),
  ]);
  const wanted = [...seen.values()].filter((vm) => vm.wanted || mayHaveStarted(vm.host));
  // A VM whose order has completed its switch counts too: the host of a restore may have fallen silent before
  // it sent its next list.
  const ordered = [...(await knownCopies(host)).values()].flatMap(({ uuid, name, order, current }) => {
    const hasSwitchedToKvm =
      order !== undefined && order.id === current?.id && vmxOfCopy(current.copy.id) === undefined;
    return hasSwitchedToKvm && !wanted.some((vm) => vm.uuid === uuid) ? { uuid, name, host: order.host } : [];
  });
  return [...wanted, ...ordered, ...(await unlistedVms(host))].filter(
    (vm) => !running.has(vmMark(vm.uuid)) && cluster?.hosts.includes(vm.host) === true,
  );
}

/** Returns all copies in the lists, including outdated ones. Here `on` means that the copy should run. */
export async function listedCopies(host: Host): Promise<(Sighting & { uuid: string })[]> {
  const copies: (Sighting & { uuid: string })[] = [];
  for (const home of await listedHosts(host))
    for (const { uuid, copyId, wanted } of await readVmList(host, home))
      copies.push({ uuid, id: copyId, host: home, power: wanted ? 'on' : 'off' });
  return copies;
}

/**
 * Returns the VMs that a host has received by a restore or from a replica since the last list that this host
 * has from it.
 */
export async function unlistedVms(host: Host): Promise<(NamedVm & { host: string })[]> {
  const found = [];
  for (const { uuid, name, order, current } of (await knownCopies(host)).values()) {
    if (current === undefined || order !== undefined || vmxOfCopy(current.copy.id) !== undefined) continue;
    // A list that cannot be read counts as too old, so the VM is not overlooked.
    const { stamp = 0 } = (await storedVmList(host, current.copy.host).catch(() => undefined)) ?? {};
    const mayPredateArrival = stamp < current.at + minuteMs;
    if (mayPredateArrival) found.push({ uuid, name, host: current.copy.host });
  }
  const seen = found.length === 0 ? undefined : await lastSeenVms(host);
  return found.filter(({ uuid }) => seen?.has(uuid) !== true);
}
