import { isAlone } from '../../../../contract/host-api/manifest.ts';
import type { WantedVm } from '../../../../contract/host-api/survey.ts';
import { memoryNeeded } from '../../../../contract/host-api/survey.ts';
import type { ListedVm } from '../../../../contract/host-api/vmList.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { nextSample } from '../../../cluster/load/usage.ts';
import type { MovedVm } from '../../../cluster/quorum-disk/movedVms.ts';
import { hasFlag } from '../../../cluster/run-files/flags.ts';
import { readMoves } from '../../../cluster/run-files/moves.ts';
import { rememberedAutostart } from '../../../copies/rememberedAutostart.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import type { VmRecord } from '../../../ports/hypervisor.ts';
import { ordinaryMemory } from '../../../ports/hypervisor.ts';
import { kvmCopyId } from '../../../store/register/entry.ts';
import { shouldRun } from '../../../wanted/rules.ts';
import { lastSeenVms, readVmList, saveOwnVmList } from '../../../wanted/vmLists.ts';
import { PortabilityReader } from '../../portability/reader.ts';
import { keptAutostart } from '../autostart.ts';
import { splitMoved } from '../moved.ts';
import { wantedOf } from './running.ts';

/*
 * This file makes this host's own list of VMs, at the end of each sync. The list is kept on the system disk
 * and sent to the other hosts. It tells them which VMs should run here when the run record cannot: because
 * the quorum disk is out of reach, or could not be written. `wanted/vmLists.ts` stores the lists of all
 * hosts.
 */

/** What a sync has found. A field is missing if the sync did not come that far. */
export interface Synced {
  /** All VMs of the hypervisor. */
  all?: readonly VmRecord[];
  /** The VMs in the run record. Undefined if the record could not be written. */
  recorded?: readonly WantedVm[] | undefined;
  /** The list of moved VMs from this host's quorum disk. */
  moved?: readonly MovedVm[];
  /** True for the last update, at the beginning of a shutdown. The list stays as it is after that. */
  isLast?: boolean;
}

/** What the entries of the new list are made from, besides the VMs themselves. */
interface ListInputs {
  /** The previous list, by UUID. */
  before: ReadonlyMap<string, ListedVm>;
  /** The VMs that Minime starts after a boot, by UUID. */
  startedByMinime: ReadonlyMap<string, string>;
  /** UUIDs of the VMs whose autostart an admin has left to libvirt. */
  leftToLibvirt: readonly string[];
  /** False if the run record could not be written. */
  hasRecord: boolean;
  /** UUIDs of the VMs in the run record. Empty if the record could not be written. */
  inRecord: ReadonlySet<string>;
  /** True if the run record says which stopped VMs should run: it was written, and the host has rejoined. */
  doesRecordDecide: boolean;
  /** The entries of the active VMs that the run record would have. Empty if the record was written. */
  unwrittenEntries: readonly WantedVm[];
  /** The VMs of this host's present or last migration, each with its progress and its target. */
  migrations: readonly { uuid: string; state: string; to?: string | undefined }[];
}

/**
 * Brings this host's list of VMs up to date. A VM that should run but is missing from the run record gets its
 * entry in the list instead, as `unsaved`. The caller must hold the sync lock. Never rejects.
 */
export async function noteOwnVms(host: Host, { all, recorded, moved = [], isLast }: Synced): Promise<void> {
  try {
    if (isLast !== true && (await hasFlag(host, 'shutting-down'))) return;
    const self = await nodeNameOf(host);
    // A single host needs no list, but may have one left from its former cluster.
    if (isAlone(await host.config())) return await saveOwnVmList(host, []);
    const before = new Map((await readVmList(host, self)).map((vm) => [vm.uuid, vm]));
    // The list leaves out transient VMs, and the leftover definitions of VMs that have moved away.
    const vms = splitMoved(all ?? (await host.hypervisor.vms()), moved).vms.filter(
      ({ persistent }) => persistent,
    );
    const inputs = await readListInputs(host, vms, before, recorded);
    const present = vms.map((vm) => entryOf(host, vm, inputs));
    const departed = await departedEntries(host, present, moved, inputs);
    const after = new Map([...present, ...departed].map((vm) => [vm.uuid, vm]));
    // The last list before a shutdown keeps every VM that was wanted, because a migration that the shutdown
    // cuts off looks like a VM that was shut down.
    if (isLast === true) for (const old of before.values()) if (old.wanted) after.set(old.uuid, old);
    await saveOwnVmList(host, await withLatestSince(host, self, [...after.values()], vms));
  } catch (error) {
    host.log.info({ error }, 'cannot write the list of the VMs of this host');
  }
}

async function readListInputs(
  host: Host,
  vms: readonly VmRecord[],
  before: ListInputs['before'],
  recorded: Synced['recorded'],
): Promise<ListInputs> {
  const hasRecord = recorded !== undefined;
  return {
    before,
    // The list is written even if this file cannot be read. The rejoin reports such a file.
    startedByMinime: await rememberedAutostart(host).catch(() => new Map()),
    leftToLibvirt: await keptAutostart(host),
    hasRecord,
    inRecord: new Set(recorded?.map(({ uuid }) => uuid)),
    doesRecordDecide: hasRecord && (await hasFlag(host, 'rejoined')),
    unwrittenEntries: hasRecord ? [] : await entriesOfActiveVms(host, vms),
    migrations: (await readMoves(host))?.vms ?? [],
  };
}

/** Returns the entries that the run record would have for the active VMs among `vms`. */
const entriesOfActiveVms = async (host: Host, vms: readonly VmRecord[]): Promise<WantedVm[]> =>
  wantedOf({
    vms,
    usage: nextSample(undefined, await host.hypervisor.usage(), host.clock.now()),
    portability: await new PortabilityReader(host).view(),
    before: [],
    unfinished: new Set(),
  });

/** Makes the list's entry for a VM that is on this host. */
function entryOf(host: Host, vm: VmRecord, inputs: ListInputs): ListedVm {
  const { uuid, name, spec, autostart: hasLibvirtAutostart } = vm;
  const old = inputs.before.get(uuid);
  const wasWanted = old?.wanted === true;
  const wanted = isWanted(vm, inputs);
  return {
    uuid,
    name,
    copyId: kvmCopyId(spec.copyMark),
    wanted,
    // This is when the VM last became wanted here, and 0 if it has never run here.
    since: wanted && !wasWanted ? host.clock.now() : (old?.since ?? 0),
    autostart: hasLibvirtAutostart || inputs.startedByMinime.has(uuid),
    startsByItself: (hasLibvirtAutostart && inputs.leftToLibvirt.includes(uuid)) || undefined,
    unsaved: wanted ? unsavedOf(uuid, inputs) : undefined,
    // `noteOwnProcesses` makes `unsaved` from this size if the VM starts and libvirt then fails.
    needs: wanted ? undefined : { memory: memoryNeeded(ordinaryMemory(spec), undefined), vcpus: spec.vcpus },
  };
}

/** Returns what the run record lacks of a wanted VM, and the list holds in its place. */
function unsavedOf(uuid: string, { before, inRecord, unwrittenEntries }: ListInputs): WantedVm | undefined {
  if (inRecord.has(uuid)) return undefined;
  const old = before.get(uuid);
  // A VM that was wanted before keeps the `unsaved` entry that it had, if any.
  if (old?.wanted === true) return old.unsaved;
  return unwrittenEntries.find((each) => each.uuid === uuid);
}

/** True if the VM should run here. */
function isWanted(vm: VmRecord, { before, inRecord, doesRecordDecide, migrations }: ListInputs): boolean {
  if (doesRecordDecide) return inRecord.has(vm.uuid) || isActive(vm.state);
  // A VM that was wanted stays wanted until someone shuts it down. The hypervisor also shows a VM that is
  // migrating away as shut down, which does not count.
  const wasWanted = before.get(vm.uuid)?.wanted === true || inRecord.has(vm.uuid);
  const isMigrating = migrations.some(({ uuid, state }) => uuid === vm.uuid && state === 'moving');
  return shouldRun(vm, { wasWanted, isUnfinished: isMigrating });
}

/**
 * Returns the entries of wanted VMs that have moved away. Such a VM stays in this host's list until the list
 * of its new host shows it, so that it is in some list at all times.
 */
async function departedEntries(
  host: Host,
  present: readonly ListedVm[],
  moved: readonly MovedVm[],
  { before, hasRecord, migrations }: ListInputs,
): Promise<ListedVm[]> {
  const departed: ListedVm[] = [];
  for (const old of before.values()) {
    const isSameVm = ({ uuid }: { uuid: string }): boolean => uuid === old.uuid;
    if (!old.wanted || present.some(isSameVm)) continue;
    let movedTo = moved.find(isSameVm)?.to;
    // If the quorum disk could not be written, its list of moved VMs may lack the move.
    if (!hasRecord) movedTo ??= old.movedTo ?? migrations.find(isSameVm)?.to;
    if (movedTo === undefined) continue;
    const isListedThere = (await readVmList(host, movedTo)).some(
      (vm) => isSameVm(vm) && vm.since > old.since,
    );
    if (!isListedThere) departed.push({ ...old, movedTo, unsaved: undefined });
  }
  return departed;
}

/**
 * Makes sure that each VM which runs here has a later `since` in this list than in the list of any other
 * host, because the latest `since` decides whose VM it is. Another host's `since` can be later if the VM was
 * there in between, or if that host's clock is ahead.
 */
async function withLatestSince(
  host: Host,
  self: string,
  listed: ListedVm[],
  vms: readonly VmRecord[],
): Promise<ListedVm[]> {
  const seen = await lastSeenVms(host);
  const running = new Set(vms.filter(({ state }) => state === 'running').map(({ uuid }) => uuid));
  return listed.map((vm) => {
    const last = seen.get(vm.uuid);
    if (last === undefined || last.host === self || !running.has(vm.uuid)) return vm;
    return { ...vm, since: Math.max(vm.since, last.since + 1) };
  });
}

/**
 * Updates the list while libvirt does not answer: a listed VM that has a process now was started since the
 * last list, and becomes wanted. The caller must hold the sync lock. Never rejects.
 */
export async function noteOwnProcesses(host: Host): Promise<void> {
  try {
    const self = await nodeNameOf(host);
    const [listed, running] = await Promise.all([readVmList(host, self), host.hypervisor.processes()]);
    const hasStarted = ({ uuid, wanted }: ListedVm): boolean => !wanted && running.includes(uuid);
    const asWanted = ({ needs, ...vm }: ListedVm): ListedVm => ({
      ...vm,
      wanted: true,
      since: host.clock.now(),
      unsaved: needs && { ...needs, uuid: vm.uuid, name: vm.name },
    });
    if (listed.some(hasStarted))
      await saveOwnVmList(
        host,
        listed.map((vm) => (hasStarted(vm) ? asWanted(vm) : vm)),
      );
  } catch (error) {
    host.log.info({ error }, 'cannot write the list of the VMs of this host');
  }
}
