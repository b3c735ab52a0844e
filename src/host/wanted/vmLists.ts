import { join } from 'node:path';
import { z } from 'zod';
import { nextStamp } from '../../contract/cluster/failover.ts';
import type { DispatchCallParams } from '../../contract/host-api/dispatchProtocol.ts';
import { type ListedVm, type VmList, vmListSchema } from '../../contract/host-api/vmList.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import type { Copy, Sighting } from '../../contract/vm/copies.ts';
import { minuteMs } from '../../util/units.ts';
import { clusterHosts, configOf, type Host, nodeNameOf } from '../host.ts';
import { type NamedVm, standingOf, vmxOfCopy } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { mkdir } from '../util/files.ts';
import { namesIn, readIfExists } from '../util/filesIfThere.ts';
import { parseJson } from '../util/json.ts';
import { writeStored } from '../util/storedFile.ts';
import { vmMark } from '../util/vmMark.ts';

/*
 * Each Linux host makes a list of its VMs and sends it to the others. So every host knows where VMs are, and
 * which should run, even when a host and its quorum disk are both out of reach.
 *
 * The first half of this file stores the lists on the system disk, one file for each host. The list of a host
 * that has left the cluster stays. The `stamp` of a list is the time of its last change, and is set only by
 * the host that the list describes. The second half, from `lastSeenVms` on, answers questions from all lists.
 */

const fileSchema = vmListSchema.extend({ format: z.literal(1) });

export const vmListsFolder = async (host: Host): Promise<string> =>
  join(host.paths.state, 'vm-lists', encodeURIComponent((await configOf(host)).clusterId));

/**
 * Caches the file of each host as it was last read, by host name. Each sync reads the lists of all hosts, and
 * few have changed.
 */
const cache = new Map<string, { text: string; list: VmList | undefined }>();

/**
 * Returns the list of the host `home`, or undefined if it is missing or damaged. The result is cached, so the
 * caller must not change it.
 */
export async function storedVmList(host: Host, home: string): Promise<VmList | undefined> {
  const text = await readIfExists(join(await vmListsFolder(host), `${home}.json`));
  if (text === undefined) return undefined;
  const cached = cache.get(home);
  if (cached?.text === text) return cached.list;
  const found = fileSchema.safeParse(parseJson(text)).data;
  const list = found && { vms: found.vms, stamp: found.stamp };
  cache.set(home, { text, list });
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

/** Stores this host's own list with a new stamp, if it has changed. */
export async function saveOwnVmList(host: Host, vms: ListedVm[]): Promise<void> {
  const self = await nodeNameOf(host);
  const before = await storedVmList(host, self);
  if (!isSameJson(before?.vms, vms))
    await saveVmList(host, self, { vms, stamp: nextStamp(host.clock.now(), before?.stamp) });
}

/**
 * Looks up the ID of this host's copy of a VM in this host's own list. Callers use this when libvirt does not
 * answer. Undefined if the list lacks the VM, or cannot be read.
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
    const list = await storedVmList(host, home);
    if (list === undefined || !list.vms.some((vm) => vm.uuid === uuid && vm.wanted)) return;
    const vms = list.vms.map((vm) => (vm.uuid === uuid ? { ...vm, wanted: false, unsaved: undefined } : vm));
    await saveVmList(host, home, { stamp: list.stamp, vms });
  } catch (error) {
    host.log.info({ error }, `cannot change the list of the VMs of ${home}`);
  }
}

/** Returns the sorted names of the hosts whose lists are stored here. */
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
  for (const list of absent) {
    if (list.host === self) continue;
    const stored = await storedVmList(host, list.host);
    // A missing list gets the stamp -1, so that even a list with the stamp 0 is newer.
    if (list.stamp > (stored?.stamp ?? -1)) await saveVmList(host, list.host, list);
  }
}

export interface LastSeenVm extends ListedVm {
  /** The host that began to run the VM last, or the host to which the VM has moved from there. */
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
    const copies = await knownCopies(host);
    for (const home of await listedHosts(host)) {
      for (const vm of await readVmList(host, home)) {
        if (standingOf(copies.get(vm.uuid), vm.copyId) === 'outdated') continue;
        seen.set(vm.uuid, mergeListings(seen.get(vm.uuid), vm, home));
      }
    }
  } catch (error) {
    host.log.warn({ error }, 'cannot read the lists of VMs');
  }
  return seen;
}

/** Merges the entry `vm` from the list of `home` with what `other` lists have said of the same VM so far. */
function mergeListings(other: LastSeenVm | undefined, vm: ListedVm, home: string): LastSeenVm {
  // A VM with `movedTo` has moved to a host whose own list does not show it yet.
  const listing = { ...vm, host: vm.movedTo ?? home };
  if (other === undefined) return { ...listing, isListedTwice: false };
  // `since` is when the VM last became wanted on a host, and 0 if it has never run there.
  const latest = vm.since > other.since ? listing : other;
  const hasRunOnBoth = other.since > 0 && vm.since > 0;
  return { ...latest, isListedTwice: other.isListedTwice || hasRunOnBoth };
}

/**
 * Returns the VMs of the cluster that should run but seem to be down: they have no process here, and no
 * heartbeat of another host names them. Needs no engine, no libvirt and no quorum disk. Never rejects.
 *
 * `mayHaveStarted` returns true for a host whose list is known to be old. That host may have started any of
 * its VMs since, so the VMs that it lists as off count too.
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
    // If the configuration cannot be read, no VM is returned. That problem is reported elsewhere.
    clusterHosts(host).catch(() => undefined),
  ]);
  // A heartbeat names the VMs that run on its host by marks, which are short hashes of their UUIDs.
  const running = new Set([
    ...processes.map(vmMark),
    ...heard.flatMap(({ state, last }) => (state === 'beating' ? (last?.marks ?? []) : [])),
  ]);
  // The lists may lack a VM that has just come to a host by an order, such as a restore. The record of copies
  // has such a VM: `switchedToKvm` finds it while the order is open, and `unlistedVms` after the order's end.
  const wanted = [...seen.values()].filter((vm) => vm.wanted || mayHaveStarted(vm.host));
  const ordered = (await switchedToKvm(host)).filter(({ uuid }) => !wanted.some((vm) => vm.uuid === uuid));
  const expected = [...wanted, ...ordered, ...(await unlistedVms(host))];
  return expected.filter((vm) => !running.has(vmMark(vm.uuid)) && cluster?.hosts.includes(vm.host) === true);
}

/**
 * Returns the VMs for which an order, such as a restore, has made a new copy on KVM the VM, and has not ended
 * yet. The order's host may have fallen silent before it sent a list with that VM.
 */
async function switchedToKvm(host: Host): Promise<(NamedVm & { host: string })[]> {
  const vms = [];
  for (const { uuid, name, order, current } of (await knownCopies(host)).values()) {
    // An order has switched once the current generation has the order's ID.
    const hasSwitched = order !== undefined && order.id === current?.id;
    if (hasSwitched && isOnKvm(current.copy)) vms.push({ uuid, name, host: order.host });
  }
  return vms;
}

/** A copy on VMware has the path of its `.vmx` file in its ID. */
const isOnKvm = (copy: Copy): boolean => vmxOfCopy(copy.id) === undefined;

/** Returns all copies in the lists, including outdated ones. Here `on` means that the copy should run. */
export async function listedCopies(host: Host): Promise<(Sighting & { uuid: string })[]> {
  const copies: (Sighting & { uuid: string })[] = [];
  for (const home of await listedHosts(host))
    for (const { uuid, copyId, wanted } of await readVmList(host, home))
      copies.push({ uuid, id: copyId, host: home, power: wanted ? 'on' : 'off' });
  return copies;
}

/**
 * Returns the VMs that are in no list yet, because their host has only just received them by a restore or
 * from a replica. They are found in the record of copies instead.
 */
export async function unlistedVms(host: Host): Promise<(NamedVm & { host: string })[]> {
  const arrivals = [];
  for (const { uuid, name, order, current } of (await knownCopies(host)).values()) {
    if (current === undefined || order !== undefined || !isOnKvm(current.copy)) continue;
    // A list that cannot be read counts as too old, so the VM is not overlooked.
    const list = await storedVmList(host, current.copy.host).catch(() => undefined);
    // The VM arrived at `current.at`. A list from up to a minute later may still lack it.
    const mayPredateArrival = (list?.stamp ?? 0) < current.at + minuteMs;
    if (mayPredateArrival) arrivals.push({ uuid, name, host: current.copy.host });
  }
  if (arrivals.length === 0) return [];
  const seen = await lastSeenVms(host);
  return arrivals.filter(({ uuid }) => !seen.has(uuid));
}
