import { toErrorInfo } from '../../contract/errors.ts';
import type { VmwareVmView } from '../../contract/host-api/vmwareSection.ts';
import type { Sighting } from '../../contract/vm/copies.ts';
import { isOff } from '../../contract/vm/vm.ts';
import type { VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { withTimeout } from '../../util/time.ts';
import { bringDocuments } from '../cluster/policy/keptDocuments.ts';
import { startedAgoMs, startingVms } from '../cluster/run-files/starting.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { lastStateOf } from '../cluster/vmware-access/lastState.ts';
import { withHost } from '../cluster/vmware-access/reach.ts';
import { readVmwareSettings } from '../cluster/vmware-access/settings.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { kvmCopyId, type NamedVm, vmwareCopyId, vmxOfCopy } from '../store/register/entry.ts';
import { poll, unconfirmed } from '../store/voters.ts';
import { listedCopyId } from '../wanted/vmLists.ts';

/*
 * This file finds out where the copies of a VM are and whether they run, on KVM and on VMware. `locateCopies`
 * asks the hosts, and `copiesSeenHere` is a host's answer. A sighting is one copy as one host has seen it.
 */

export interface Located {
  copies: Sighting[];
  /** Linux hosts that do not answer and are not confirmed to run nothing, each with the reason. */
  silent: { host: string; cause: string | undefined }[];
  /** Linux hosts that are confirmed to run nothing. They may have a copy all the same. */
  off: string[];
  /** Linux hosts whose release of Minime is too old to read the record of copies. */
  notUpdated: string[];
  /** VMware hosts that were asked and did not answer. */
  silentVmware: string[];
}

/**
 * Returns the VMs on VMware as the keeper last saw them, each with its UUID. Empty unless this host is the
 * keeper. `isLive` is true if the VM's host has answered this keeper's last call. A host is `unasked` while
 * its state is still that of an earlier keeper.
 */
export async function vmwareSightings(host: Host): Promise<(Sighting & NamedVm & { isLive: boolean })[]> {
  const { keeper } = await readVmwareStatus(host);
  return (keeper?.hosts ?? []).flatMap(({ name, state, silent, unasked }) =>
    (state?.vms ?? []).map((vm) => ({
      ...vmwareSighting(name, vm),
      // An invalid registration that was never seen valid has no known UUID, so it matches no VM.
      uuid: vm.valid ? vm.uuid : (vm.lastUuid ?? ''),
      name: vm.name,
      isLive: silent === undefined && unasked !== true,
      silent: silent === undefined ? undefined : true,
    })),
  );
}

/**
 * Describes a VM that is registered on a VMware host. If its registration is invalid, its power is unknown.
 */
function vmwareSighting(host: string, { vmx, valid, power, autostart }: VmwareVm | VmwareVmView): Sighting {
  const onOrOff = power === 'on' ? 'on' : 'off';
  return {
    id: vmwareCopyId(vmx),
    host,
    power: valid ? onOrOff : 'unknown',
    autostart: autostart || undefined,
  };
}

/**
 * Returns the copies that the VMware host `name` had last, according to the keeper's files as this host
 * stores them. This is the fallback for when no keeper answers.
 */
async function lastSightings(host: Host, name: string, uuid: string): Promise<Sighting[]> {
  const { state, uuids } = (await lastStateOf(host, name)) ?? {};
  return (state?.vms ?? []).flatMap((vm) => (uuids?.get(vm.vmx) === uuid ? vmwareSighting(name, vm) : []));
}

/** The same for all VMware hosts. Empty if the settings cannot be read, which must not prevent a start. */
async function allLastSightings(host: Host, uuid: string): Promise<Sighting[]> {
  const { hosts = [] } = (await readVmwareSettings(host).catch(() => undefined)) ?? {};
  return (await Promise.all(hosts.map(({ name }) => lastSightings(host, name, uuid)))).flat();
}

/**
 * Returns the copies of a VM on this host and, if it is the keeper, on the VMware hosts. If libvirt does not
 * answer, the processes still show whether the VM runs, and the list of VMs shows which copy it is.
 */
export async function copiesSeenHere(host: Host, uuid: string): Promise<Sighting[]> {
  const isStarting = (await startingVms(host)).some((vm) => vm.uuid === uuid && vm.endedAt === undefined);
  const [self, vms, processes, ofVmware] = await Promise.all([
    nodeNameOf(host),
    withTimeout(host.hypervisor.vms(), libvirtMs, { clock: host.clock }).catch((error: unknown) => {
      host.log.info({ error, uuid }, 'cannot ask libvirt for a copy; looking at the processes');
      return undefined;
    }),
    host.hypervisor.processes(),
    vmwareSightings(host),
    // The caller needs the settings of the VMware hosts next. While a single host grows into a cluster, they
    // may still be only in its files, so this copies them into the CIB.
    bringDocuments(host, { keep: true }),
  ]);
  const vm = vms?.find((each) => each.uuid === uuid);
  const listedId = vms === undefined ? await listedCopyId(host, uuid) : undefined;
  const isOn = isStarting || processes.includes(uuid) || (vm !== undefined && !isOff(vm.state));
  const own: Sighting = {
    id: listedId ?? kvmCopyId(vm?.spec.copyMark),
    host: self,
    power: isOn ? 'on' : 'off',
    startedAgoMs: await startedAgoMs(host, uuid),
  };
  return [...(isOn || vm !== undefined ? [own] : []), ...ofVmware.filter((each) => each.uuid === uuid)];
}

const libvirtMs = 6000;

/**
 * Asks one Linux host for its copies. A host too old for that call is surveyed, and added to `notUpdated`.
 */
async function askHost(
  host: Host,
  other: string,
  uuid: string,
  timeoutMs: number,
  notUpdated: string[],
): Promise<Sighting[]> {
  if (other === (await nodeNameOf(host))) return await copiesSeenHere(host, uuid);
  try {
    return (await host.peers.call(other, 'copies.find', { uuid }, { timeoutMs })).copies;
  } catch (error) {
    if (toErrorInfo(error).kind !== 'unsupported') throw error;
  }
  notUpdated.push(other);
  const { running, defined = [] } = await host.peers.call(other, 'survey', {}, { timeoutMs });
  const isOn = running.some((vm) => vm.uuid === uuid);
  return isOn || defined.includes(uuid)
    ? [{ id: kvmCopyId(undefined), host: other, power: isOn ? 'on' : 'off' }]
    : [];
}

export interface LocateOptions {
  /** Set to ask only the members, with a short time limit, because a failover waits for the answer. */
  hurried?: boolean;
  /**
   * Set to ask every VMware host directly. Otherwise only those are asked on which the keeper has just seen
   * the VM run.
   */
  everyVmwareHost?: boolean;
}

/**
 * Asks the Linux hosts for the copies of a VM, and then the VMware hosts that the options select. The answer
 * of a VMware host replaces what the keeper has reported about it.
 */
export async function locateCopies(
  host: Host,
  uuid: string,
  { hurried = false, everyVmwareHost = false }: LocateOptions = {},
): Promise<Located> {
  const notUpdated: string[] = [];
  // `living` also asks the hosts that are no members, unless they are confirmed to run nothing.
  const asked = await poll(host, hurried ? 'members' : 'living', (other) =>
    askHost(host, other, uuid, hurried ? 3000 : 15_000, notUpdated),
  );
  const seen = [...asked.answers.values()].flat();
  const seenByKeeper = seen.filter(({ id }) => vmxOfCopy(id) !== undefined);
  // There is no keeper for some seconds after a loss of quorum. Its last state then says whom to ask.
  const known = seenByKeeper.length > 0 ? seenByKeeper : await allLastSightings(host, uuid);
  const runningOnVmware = known.filter(({ power, silent }) => power === 'on' && silent !== true);
  const vmwareHostsToAsk = new Set(
    everyVmwareHost
      ? (await readVmwareSettings(host)).hosts.map(({ name }) => name)
      : runningOnVmware.map((copy) => copy.host),
  );
  const vmwareAnswers = await Promise.all(
    [...vmwareHostsToAsk].map((name) => askVmwareHost(host, name, uuid, seenByKeeper)),
  );
  const isReplaced = (copy: Sighting): boolean =>
    seenByKeeper.includes(copy) && vmwareHostsToAsk.has(copy.host);
  const copies = [
    ...seen.filter((copy) => !isReplaced(copy)),
    ...vmwareAnswers.flatMap((answer) => answer.copies),
  ];
  const silentVmware = vmwareAnswers.filter(({ isSilent }) => isSilent).map(({ name }) => name);
  return {
    copies: copies.sort((a, b) => a.host.localeCompare(b.host)),
    silent: unconfirmed(asked).map((name) => ({ host: name, cause: asked.silent.get(name) })),
    off: asked.off,
    notUpdated: notUpdated.sort(),
    silentVmware: silentVmware.sort(),
  };
}

/**
 * Asks one VMware host for its copies. If it does not answer, its last known copies are marked as `silent`.
 */
async function askVmwareHost(
  host: Host,
  name: string,
  uuid: string,
  seenByKeeper: readonly Sighting[],
): Promise<{ name: string; isSilent: boolean; copies: Sighting[] }> {
  const state = await withHost(host, name, ({ vmware }) => vmware.state()).catch((error: unknown) => {
    host.log.info({ error, uuid }, `cannot ask ${name} for its copies of a VM`);
    return undefined;
  });
  const lastKnown = seenByKeeper.length > 0 ? seenByKeeper : await lastSightings(host, name, uuid);
  if (state === undefined) {
    const ofThatHost = lastKnown.filter((copy) => copy.host === name);
    return { name, isSilent: true, copies: ofThatHost.map((copy) => ({ ...copy, silent: true })) };
  }
  // An invalid registration reports no UUID, so it is recognized by the `.vmx` of a known copy.
  const isCopy = (vm: VmwareVm): boolean =>
    vm.valid ? vm.uuid === uuid : lastKnown.some(({ id }) => id === vmwareCopyId(vm.vmx));
  return { name, isSilent: false, copies: state.vms.filter(isCopy).map((vm) => vmwareSighting(name, vm)) };
}
