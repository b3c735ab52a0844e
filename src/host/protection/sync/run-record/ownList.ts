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

/** This file makes this host's own list of VMs. `wanted/vmLists.ts` stores the lists of all hosts. */

/** What a sync has found. A field is missing if the sync did not come that far. */
export interface Synced {
  /** All VMs of the hypervisor. */
  all?: readonly VmRecord[];
  /** The VMs in the run record. Undefined if the record could not be written. */
  recorded?: readonly WantedVm[] | undefined;
  /** The list of moved VMs from this host's quorum disk. */
  moved?: readonly MovedVm[];
  /** True at the beginning of a shutdown, after which the list stays as it is. */
  isLast?: boolean;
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
    const vms = splitMoved(all ?? (await host.hypervisor.vms()), moved).vms.filter(
      ({ persistent }) => persistent,
    );
    // The list matters more than its autostart flags. The rejoin reports a file that cannot be read.
    const autostart = await rememberedAutostart(host).catch(() => new Map());
    // An admin has left the autostart of these VMs to libvirt.
    const kept = await keptAutostart(host);
    const saved = new Set(recorded?.map(({ uuid }) => uuid));
    const doesRecordDecide = recorded !== undefined && (await hasFlag(host, 'rejoined'));
    const active = recorded === undefined ? await activeOf(host, vms) : [];
    const migrations = (await readMoves(host))?.vms ?? [];
    const isLeaving = (uuid: string): boolean =>
      migrations.some((vm) => vm.uuid === uuid && vm.state === 'moving');
    const listed = vms.map(({ uuid, name, spec, state, off, autostart: hasLibvirtAutostart }): ListedVm => {
      const old = before.get(uuid);
      const wasWanted = old?.wanted === true;
      // Once the host has rejoined and could write its run record, that record says which stopped VMs should
      // run. Otherwise a VM that was wanted stays so until someone shuts it down. The hypervisor shows a VM
      // that is migrating away as shut down too, which does not count.
      const wanted = doesRecordDecide
        ? saved.has(uuid) || isActive(state)
        : shouldRun(
            { state, off },
            { wasWanted: wasWanted || saved.has(uuid), isUnfinished: isLeaving(uuid) },
          );
      // This is the entry that the run record lacks, if any. A VM that was wanted before keeps what it had.
      const entry = wasWanted ? old.unsaved : active.find((vm) => vm.uuid === uuid);
      return {
        uuid,
        name,
        copyId: kvmCopyId(spec.copyMark),
        wanted,
        // This is when the VM last became wanted here, and 0 if it has never run here.
        since: wanted && !wasWanted ? host.clock.now() : (old?.since ?? 0),
        autostart: hasLibvirtAutostart || autostart.has(uuid),
        startsByItself: (hasLibvirtAutostart && kept.includes(uuid)) || undefined,
        unsaved: wanted && !saved.has(uuid) ? entry : undefined,
        // `noteOwnProcesses` makes `unsaved` from this size if the VM starts and libvirt then fails.
        needs: wanted
          ? undefined
          : { memory: memoryNeeded(ordinaryMemory(spec), undefined), vcpus: spec.vcpus },
      };
    });
    // A wanted VM that has moved away stays in this list until the list of its new host shows it.
    for (const old of before.values()) {
      if (!old.wanted || listed.some(({ uuid }) => uuid === old.uuid)) continue;
      // If the quorum disk could not be written, its list of moved VMs may lack the move.
      const unrecordedTarget =
        recorded === undefined
          ? (old.movedTo ?? migrations.find(({ uuid }) => uuid === old.uuid)?.to)
          : undefined;
      const movedTo = moved.find(({ uuid }) => uuid === old.uuid)?.to ?? unrecordedTarget;
      if (movedTo === undefined) continue;
      const isListedThere = (await readVmList(host, movedTo)).some(
        ({ uuid, since }) => uuid === old.uuid && since > old.since,
      );
      if (!isListedThere) listed.push({ ...old, movedTo, unsaved: undefined });
    }
    const after = new Map(listed.map((vm) => [vm.uuid, vm]));
    // The last list before a shutdown keeps every VM that was wanted, because a migration that the shutdown
    // cuts off looks like a VM that was shut down.
    if (isLast === true) for (const old of before.values()) if (old.wanted) after.set(old.uuid, old);
    await saveOwnVmList(host, await withReturned(host, self, [...after.values()], vms));
  } catch (error) {
    host.log.info({ error }, 'cannot write the list of the VMs of this host');
  }
}

/**
 * Updates the list while libvirt does not answer: a listed VM that has a process now was started since the
 * last list, and becomes wanted. The caller must hold the sync lock. Never rejects.
 */
export async function noteOwnProcesses(host: Host): Promise<void> {
  try {
    const self = await nodeNameOf(host);
    const [listed, running] = await Promise.all([readVmList(host, self), host.hypervisor.processes()]);
    const isNew = ({ uuid, wanted }: ListedVm): boolean => !wanted && running.includes(uuid);
    const started = ({ needs, ...vm }: ListedVm): ListedVm => ({
      ...vm,
      wanted: true,
      since: host.clock.now(),
      unsaved: needs && { ...needs, uuid: vm.uuid, name: vm.name },
    });
    if (listed.some(isNew))
      await saveOwnVmList(
        host,
        listed.map((vm) => (isNew(vm) ? started(vm) : vm)),
      );
  } catch (error) {
    host.log.info({ error }, 'cannot write the list of the VMs of this host');
  }
}

/**
 * Raises `since` of each VM that runs here above that in any other host's list, because the latest `since`
 * decides whose VM it is. Another list can be later if the VM was away in between, or if the clock of that
 * host is ahead.
 */
async function withReturned(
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

/** Returns the entries that the run record would have for the active VMs among `vms`. */
const activeOf = async (host: Host, vms: readonly VmRecord[]): Promise<WantedVm[]> =>
  wantedOf({
    vms,
    usage: nextSample(undefined, await host.hypervisor.usage(), host.clock.now()),
    portability: await new PortabilityReader(host).view(),
    before: [],
    unfinished: new Set(),
  });
