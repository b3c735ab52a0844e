import { join } from 'node:path';
import { z } from 'zod';
import type { DispatchCallParams } from '../../contract/host-api/dispatchProtocol.ts';
import { type ListedVm, vmListSchema } from '../../contract/host-api/vmList.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import type { Sighting } from '../../contract/vm/copies.ts';
import { clusterHosts, configOf, type Host, nodeNameOf } from '../host.ts';
import { mkdir } from '../util/files.ts';
import { namesIn, readJsonIfExists } from '../util/filesIfThere.ts';
import { writeStored } from '../util/storedFile.ts';
import { vmMark } from '../util/vmMark.ts';
import { type NamedVm, standingOf, vmxOfCopy } from './entry.ts';
import { knownCopies } from './store.ts';

/** What each Linux host last said of its VMs, on this host's own disk. The list of a host that has left the cluster stays. */

const fileSchema = vmListSchema.extend({ format: z.literal(1) });

export const vmListsFolder = async (host: Host): Promise<string> =>
  join(host.paths.state, 'vm-lists', encodeURIComponent((await configOf(host)).clusterId));

/** Empty if it is missing or damaged. */
export const readVmList = async (host: Host, of: string): Promise<ListedVm[]> =>
  (await readJsonIfExists(join(await vmListsFolder(host), `${of}.json`), fileSchema))?.vms ?? [];

export async function saveVmList(host: Host, of: string, vms: ListedVm[]): Promise<void> {
  const folder = await vmListsFolder(host);
  if (isSameJson((await readJsonIfExists(join(folder, `${of}.json`), fileSchema))?.vms, vms)) return;
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writeStored(join(folder, `${of}.json`), fileSchema, { format: 1, vms });
}

/** After an admin has left a VM off. A host that is down cannot correct its list itself. Never rejects. */
export async function listAsOff(host: Host, of: string, uuid: string): Promise<void> {
  try {
    const vms = await readVmList(host, of);
    if (vms.some((vm) => vm.uuid === uuid && vm.wanted))
      await saveVmList(
        host,
        of,
        vms.map((vm) => (vm.uuid === uuid ? { ...vm, wanted: false, unsaved: undefined } : vm)),
      );
  } catch (error) {
    host.log.info({ error }, `cannot change the list of the VMs of ${of}`);
  }
}

export const listedHosts = async (host: Host): Promise<string[]> =>
  (await namesIn(await vmListsFolder(host))).flatMap((name) => /^(.+)\.json$/.exec(name)?.[1] ?? []).sort();

/** A list that another host passes on never replaces one that this host has. */
export async function receiveVmLists(
  host: Host,
  sender: string,
  { vms, absent }: DispatchCallParams<'host.vms'>,
): Promise<void> {
  await saveVmList(host, sender, vms);
  const known = [await nodeNameOf(host), ...(await listedHosts(host))];
  for (const list of absent) if (!known.includes(list.host)) await saveVmList(host, list.host, list.vms);
}

export interface LastSeenVm extends ListedVm {
  host: string;
  /** True if it has run on another host that still lists it, whose quorum disk may have it. */
  isListedTwice: boolean;
}

/** By UUID: each VM on the host that began to run it last, without outdated copies. Never rejects: no failover may end for these lists. */
export async function lastSeenVms(host: Host): Promise<Map<string, LastSeenVm>> {
  const seen = new Map<string, LastSeenVm>();
  try {
    if ((await host.config()) === undefined) return seen;
    const record = await knownCopies(host);
    for (const of of await listedHosts(host)) {
      for (const vm of await readVmList(host, of)) {
        if (standingOf(record.get(vm.uuid), vm.copyId) === 'outdated') continue;
        const other = seen.get(vm.uuid);
        const last =
          other === undefined || vm.since > other.since ? { ...vm, host: vm.movedTo ?? of } : other;
        const isListedTwice =
          other !== undefined && (other.isListedTwice || Math.min(other.since, vm.since) > 0);
        seen.set(vm.uuid, { ...last, isListedTwice });
      }
    }
  } catch (error) {
    host.log.warn({ error }, 'cannot read the lists of VMs');
  }
  return seen;
}

/**
 * VMs of the cluster that should run, and that neither this host nor a heartbeat shows. Needs no engine, no libvirt and no
 * quorum disk. Never rejects.
 */
export async function missingVms(host: Host): Promise<(NamedVm & { host: string })[]> {
  const [seen, heard, processes, cluster] = await Promise.all([
    lastSeenVms(host),
    host.heartbeats.heard(),
    host.hypervisor.processes().catch(() => []),
    clusterHosts(host).catch(() => undefined),
  ]);
  const running = new Set([
    ...processes.map(vmMark),
    ...heard.flatMap(({ state, last }) => (state === 'beating' ? (last?.marks ?? []) : [])),
  ]);
  const wanted = [...seen.values()].filter((vm) => vm.wanted);
  // The host of a restore may have fallen silent before its next list.
  const ordered = [...(await knownCopies(host)).values()].flatMap(({ uuid, name, order, current }) =>
    order !== undefined &&
    order.id === current?.id &&
    vmxOfCopy(current.copy.id) === undefined &&
    seen.get(uuid)?.wanted !== true
      ? { uuid, name, host: order.host }
      : [],
  );
  return [...wanted, ...ordered].filter(
    (vm) => !running.has(vmMark(vm.uuid)) && cluster?.hosts.includes(vm.host) === true,
  );
}

/** All copies in the lists, also outdated ones. `on` means that it should run. */
export async function listedCopies(host: Host): Promise<(Sighting & { uuid: string })[]> {
  const copies: (Sighting & { uuid: string })[] = [];
  for (const of of await listedHosts(host))
    for (const { uuid, copyId, wanted } of await readVmList(host, of))
      copies.push({ uuid, id: copyId, host: of, power: wanted ? 'on' : 'off' });
  return copies;
}
