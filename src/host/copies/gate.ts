import { MinimeError } from '../../contract/errors.ts';
import { isAlone } from '../../contract/host-api/manifest.ts';
import type { Copy, CopyEntry, Sighting } from '../../contract/vm/copies.ts';
import type { AutostartEntry } from '../../contract/vmware/vmwareState.ts';
import { pause } from '../../util/time.ts';
import { readMaintenance } from '../cluster/policy/notes.ts';
import { isDoubted } from '../cluster/run-files/doubtedGenerations.ts';
import { hasFlag } from '../cluster/run-files/flags.ts';
import { readSiteStop } from '../cluster/run-files/siteStop.ts';
import { mustNotTestWatchdog } from '../cluster/run-files/watchdogTest.ts';
import { mustKeepPledge } from '../cluster/survey/pledges.ts';
import type { Reached } from '../cluster/vmware-access/reach.ts';
import { readVmwareSettings } from '../cluster/vmware-access/settings.ts';
import { type Host, nodeNameOf } from '../host.ts';
import {
  isRedundant,
  kvmCopyId,
  type NamedVm,
  settled,
  standingOf,
  vmwareCopyId,
  vmxOfCopy,
} from '../store/register/entry.ts';
import { readEntry } from '../store/register/register.ts';
import { isCurrent } from '../store/voters.ts';
import { mustBeNoExport } from './exports.ts';
import { knownEntry } from './knownEntry.ts';
import { locateCopies } from './locate.ts';
import { changeOrder, isInProgress, isOrderedHere, mustHaveNoOrder, noteStart, withOrder } from './order.ts';
import { whilePoweringOn } from './poweringOn.ts';
import { rememberAutostart } from './rememberedAutostart.ts';
import { saveOutdatedHere } from './saveDefinition.ts';
import { chooseRemedy, hasOrder, notCurrent } from './words.ts';

/*
 * The gate is the only code that starts, resumes or registers a VM, or gives it autostart; lint refuses these
 * calls elsewhere. Before each, it checks the copy's standing in the record of copies: `current` (it is the
 * VM), `pending` (an order is switching to it), `outdated`, or `disputed` (it has a rival). Only a current
 * copy starts or gets autostart. A pending copy may also be registered, and `resumeOnKvm` has milder rules.
 *
 * An order has `next`, the new generation, only while it switches from one copy to another. Once the switch
 * is done, the `current` generation has the ID of that order.
 *
 * The checks come first, then the functions for KVM, then those for VMware.
 */

/**
 * Rejects with `conflict` unless this copy is the VM, and with `busy` while that is not known. Resolves with
 * the VM's entry, if it has one. `done` completes the message "web was not …".
 */
export async function mustBeTheVm(
  host: Host,
  vm: NamedVm,
  copy: Copy,
  done: string,
): Promise<CopyEntry | undefined> {
  return await judged(host, await readEntry(host, vm), copy, done);
}

/**
 * Does the work of `mustBeTheVm` with an entry that was already read. If an order was interrupted during its
 * switch, this also writes to the record: it decides the switch in favour of `copy`, unless that is outdated.
 */
async function judged(
  host: Host,
  read: CopyEntry | undefined,
  copy: Copy,
  done: string,
): Promise<CopyEntry | undefined> {
  if (read === undefined) return undefined;
  let entry = read;
  const { order } = entry;
  if (order?.next !== undefined && standingOf(entry, copy.id) !== 'outdated') {
    if (await isInProgress(host, entry.uuid, order)) throw hasOrder(entry.name, order);
    // The switch was interrupted. It is completed if `copy` is its new copy, and dropped otherwise.
    const adopt = order.next.copy.id === copy.id;
    entry = await changeOrder(host, entry, order.id, (latest) => settled(latest, adopt));
    // Another order may have replaced the interrupted one, and be switching now.
    if (entry.order?.next !== undefined) throw hasOrder(entry.name, entry.order);
  }
  if (standingOf(entry, copy.id) !== 'current') throw notCurrent(entry, copy, done);
  return entry;
}

/**
 * Rejects with `conflict` if a host reports that another copy of the VM runs. No lock guards against such a
 * copy, which a hypervisor's autostart or an admin may have started. Hosts that do not answer do not prevent
 * the start.
 */
async function mustRunNowhereElse(host: Host, { uuid, name }: NamedVm, copy: Copy): Promise<void> {
  const { copies } = await locateCopies(host, uuid, { hurried: true });
  // A host defines a UUID only once, so a copy on KVM on the same host is the one that is to start.
  const isThisStart = (other: Sighting): boolean =>
    other.host === copy.host && vmxOfCopy(other.id) === undefined;
  const other = copies.find(
    (each) => each.power === 'on' && each.silent !== true && each.id !== copy.id && !isThisStart(each),
  );
  if (other === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${name} was not started on ${copy.host}, because another copy of it runs on ${other.host}.`,
    remedy: `Shut that one down first. To keep it instead, ${chooseRemedy}`,
  });
}

/**
 * Rejects with `conflict` if the Linux host `target`, by default this one, is in maintenance or shuts down.
 * Each request that would add a running VM to a host calls this when it begins, and again when its long work
 * has ended. A failover checks the same in its survey.
 */
export async function mustAcceptVms(host: Host, vmName: string, target?: string): Promise<void> {
  const config = await host.config();
  if (config === undefined) return;
  const name = target ?? config.nodeName;
  // The shutdown would stop the VM at once, and no record would show that it should run.
  if (name === config.nodeName && (await hasFlag(host, 'shutting-down')))
    throw new MinimeError({
      kind: 'conflict',
      message: `${vmName} cannot start on ${name}, because ${name} is shutting down.`,
      remedy: `Choose another host, or wait until ${name} is back.`,
    });
  if (name === config.nodeName) await mustNotTestWatchdog(host, vmName);
  // A restore must work after a disaster that has also stopped the cluster engine.
  const maintenance = await readMaintenance(host).catch((error: unknown) => {
    host.log.warn({ error }, 'cannot read which hosts are in maintenance');
    return {};
  });
  if (!Object.hasOwn(maintenance, name)) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${vmName} cannot start on ${name}, because ${name} is in maintenance.`,
    remedy: `End the maintenance of ${name} first.`,
  });
}

export interface StartOptions {
  /**
   * Set for an admin's start, which looks for other copies even if the VM has no entry. A failover does not
   * wait for that search.
   */
  thorough?: boolean;
}

async function copyDefinedHere(host: Host, uuid: string): Promise<Copy> {
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  return { id: kvmCopyId(vm?.spec.copyMark), host: await nodeNameOf(host) };
}

/**
 * Rejects unless the copy that is defined on this host may run now. Resolves with the VM's entry as it was
 * read before the checks, if it has one.
 */
export async function mustBeStartable(
  host: Host,
  vm: NamedVm,
  { thorough = false }: StartOptions = {},
): Promise<CopyEntry | undefined> {
  const entry = await readEntry(host, vm);
  // The caller has surveyed the Linux hosts. So for a VM without an entry, only VMware hosts are left to
  // check, and only a thorough start does that.
  if (entry === undefined) {
    const searchesVmware = thorough && (await readVmwareSettings(host)).hosts.length > 0;
    if (!searchesVmware) return undefined;
  }
  const copy = await copyDefinedHere(host, vm.uuid);
  const { current } = (await judged(host, entry, copy, 'started')) ?? {};
  await mustRunNowhereElse(host, vm, copy);
  await mustBeNoExport(host, vm.uuid, current);
  // A VM with an entry may have a replica. Other hosts start that replica if this host has pledged that SBD
  // would reset it, so the VM may run here only if that pledge still holds.
  if (entry !== undefined) await mustKeepPledge(host, vm.name);
  return entry;
}

/**
 * Protects what a VM writes while one of two hosts goes on alone, on an admin's word. The absent host may
 * have made another copy the VM, so this host's generation is "doubted". When the hosts meet, this copy would
 * turn out to be outdated, and its new data would be set aside unasked. So the start makes a new generation:
 * the two copies then meet as rivals, and an admin chooses.
 */
async function claimIfDoubted(host: Host, { uuid, name, current }: CopyEntry): Promise<void> {
  if (current === undefined || !(await isDoubted(host, current.id))) return;
  // The lock of an order cannot be taken twice, so a start within an order begins no generation.
  if (await isOrderedHere(host, uuid)) return;
  await withOrder(host, { uuid, name, generation: current.id }, 'start without the other host', (order) =>
    order.switchTo({ to: current.copy, make: async () => undefined }),
  );
}

/**
 * A start whose checks were quicker relies on the survey of its caller, so that a failover asks the cluster
 * no more often.
 */
const surveyHoldsMs = 2000;

/**
 * Starts the copy that is defined on this host, if `mustBeStartable` allows it. `isGuest`: the VM comes from
 * another host, and a third one can take it instead.
 */
export async function startOnKvm(
  host: Host,
  vm: NamedVm,
  signal?: AbortSignal,
  isGuest = false,
): Promise<void> {
  const began = host.clock.elapsed();
  const entry = await mustBeStartable(host, vm);
  // The search for other copies waits for silent hosts, and an admin may have emptied this host meanwhile.
  if (isGuest && host.clock.elapsed() - began > surveyHoldsMs) await mustAcceptVms(host, vm.name);
  if (entry !== undefined) await claimIfDoubted(host, entry);
  await mustNotTestWatchdog(host, vm.name);
  // A restore that ends after the guests were stopped would keep this host on beyond the time of the stop.
  if ((await readSiteStop(host))?.isOrdered === true)
    throw new MinimeError({
      kind: 'busy',
      message: `${vm.name} was not started, because the site is shutting down.`,
      remedy: 'If it does not start when the site is on again, start it then.',
    });
  signal?.throwIfAborted();
  await host.hypervisor.start(vm.uuid, signal);
  // An order on another host must learn of this start, or it would discard what the VM writes here. We wait
  // for that write, because this process may end with the call. But we wait at most 2 s, because the next
  // tier of VMs must not wait for a slow host.
  if (entry?.order !== undefined)
    await pause(host.clock, 2000, { woken: noteStart(host, entry, await nodeNameOf(host)) });
}

/**
 * Resumes a paused VM, unless this host knows its copy to be outdated. A VM that storage has paused must
 * continue even without a majority, so other hosts are asked only if an order is switching to this copy, or
 * if this host cannot read its entry.
 */
export async function resumeOnKvm(host: Host, uuid: string): Promise<void> {
  const entry = await knownEntry(host, { uuid, name: uuid }).catch((error: unknown) => {
    host.log.warn({ error, uuid }, 'cannot tell whether a paused copy is outdated; resuming it');
    return undefined;
  });
  if (entry !== undefined) {
    const copy = await copyDefinedHere(host, uuid);
    if (standingOf(entry, copy.id) === 'outdated') throw notCurrent(entry, copy, 'resumed');
    if (entry.order?.next?.copy.id === copy.id) await judged(host, entry, copy, 'resumed');
  }
  await host.hypervisor.resume(uuid);
}

/** Switches libvirt's own autostart on, if the copy on this host is the VM. */
export async function autostartOnKvm(host: Host, vm: NamedVm): Promise<void> {
  const entry = await mustBeTheVm(host, vm, await copyDefinedHere(host, vm.uuid), 'given autostart');
  await mustBeNoExport(host, vm.uuid, entry?.current);
  await host.hypervisor.setAutostart(vm.uuid, true);
}

/**
 * Gives autostart to a copy that has just become the VM. In a cluster, Minime remembers the autostart itself.
 * libvirt must not have it even for a moment, because this host may fail in that moment.
 */
export async function handOnAutostart(host: Host, vm: NamedVm): Promise<void> {
  const config = await host.config();
  if (config === undefined || isAlone(config)) await autostartOnKvm(host, vm);
  else await rememberAutostart(host, vm.uuid, vm.name);
}

/**
 * Rejects unless this copy is the VM. A backup of an outdated copy would become the latest restore point: the
 * next restore would bring old data back, and retention would delete good points in its favour.
 *
 * Asking other hosts would cost each backup a connection, so a current host relies on its own entry, unless
 * that entry has an order or names another copy.
 */
export async function mustBeWorthBackingUp(host: Host, vm: NamedVm & { copyId: string }): Promise<void> {
  const known = await knownEntry(host, vm);
  const isSettled = known?.order === undefined && standingOf(known, vm.copyId) === 'current';
  const entry =
    isSettled && (await isCurrent(host))
      ? known
      : await mustBeTheVm(host, vm, { id: vm.copyId, host: await nodeNameOf(host) }, 'backed up');
  await mustBeNoExport(host, vm.uuid, entry?.current);
}

/**
 * Call this before a live migration from `from` to this host. Rejects during an order, or if the arriving
 * copy is not the VM. The migration replaces any definition here, so that of an outdated copy is saved first.
 */
export async function mustBeReceivable(host: Host, vm: NamedVm, from: string): Promise<void> {
  const entry = await readEntry(host, vm);
  if (entry === undefined) return;
  // A VM with local disks migrates onto its replica here, and this host carries that move out as an order,
  // which is recognized by losing no data. That order must not refuse its own migration.
  const isMoveWithReplica = entry.order?.next?.lostS === 0 && entry.current?.copy.host === from;
  if (isMoveWithReplica && (await isOrderedHere(host, vm.uuid))) return await saveOutdatedHere(host, entry);
  await mustHaveNoOrder(host, vm);
  const { copyMarks } = await host.peers.call(from, 'survey', {}, surveying);
  // The mark in the definition on `from` tells which copy arrives, and `judged` rejects unless that is the
  // VM. A host that is not updated yet reports no marks.
  if (copyMarks !== undefined) {
    const arriving = { id: kvmCopyId(copyMarks[vm.uuid]), host: await nodeNameOf(host) };
    await judged(host, entry, arriving, 'accepted');
  }
  await saveOutdatedHere(host, entry);
}

const surveying = { timeoutMs: 10_000 };

/**
 * True if a clean-up may remove this host's definition of a VM because the host `holder` has the VM. Always
 * true for a VM without an entry. Otherwise `holder` must have the same copy, or a roll-back must have
 * overwritten the one here.
 */
export async function isRedundantHere(host: Host, vm: NamedVm, holder: string): Promise<boolean> {
  const entry = await readEntry(host, vm);
  if (entry === undefined) return true;
  const here = (await host.hypervisor.vms()).find(({ uuid }) => uuid === vm.uuid);
  if (here === undefined) return true;
  return isRedundant(entry, here, await host.peers.call(holder, 'survey', {}, surveying));
}

/** A connection to the VMware host that is named `known.name`. `host` is this Linux host. */
type VmwareAt = Pick<Reached, 'host' | 'vmware'> & { known: { name: string } };
/**
 * A copy on VMware. `uuid` must be the VM's even if the registration is invalid, and so reports an empty one.
 */
type VmwareCopy = NamedVm & { vmx: string };
/** A registered copy, with the ID that its VMware host has given it. */
type Registered = VmwareCopy & { id: string };

const copyAt = ({ known }: VmwareAt, { vmx }: VmwareCopy): Copy => ({
  id: vmwareCopyId(vmx),
  host: known.name,
});

/**
 * Rethrows a refusal of ours as `conflict`. From VMware, `busy` means that another host holds a lock on the
 * VM, which proves that this other host lives. No refusal of ours may be mistaken for that.
 */
const asConflict = (error: unknown): never => {
  throw error instanceof MinimeError ? new MinimeError({ ...error.info, kind: 'conflict' }) : error;
};

/**
 * Powers a copy on. Rejects with `conflict` if the record forbids that, and otherwise as `VmwareHost.start`
 * does.
 */
export async function startOnVmware(
  at: VmwareAt,
  vm: Registered,
  { thorough = false }: StartOptions = {},
): Promise<void> {
  const start = (): Promise<void> => checkAndPowerOn(at, vm, thorough);
  // A VM without an entry has no other copy that an admin could choose meanwhile, so it needs no lock.
  const entry = await knownEntry(at.host, vm).catch(asConflict);
  await (entry !== undefined ? whilePoweringOn(at.host, vm.uuid, start) : start());
}

async function checkAndPowerOn(at: VmwareAt, vm: Registered, thorough: boolean): Promise<void> {
  const entry = await mustBeTheVm(at.host, vm, copyAt(at, vm), 'started').catch(asConflict);
  // A power-on may wait minutes for VMware's lock, and an order would meanwhile take the VM to be off. So no
  // power-on begins during an order, unless that order has completed its switch.
  if (entry?.order !== undefined && entry.order.id !== entry.current?.id)
    await mustHaveNoOrder(at.host, vm).catch(asConflict);
  if (entry !== undefined || thorough) await mustRunNowhereElse(at.host, vm, copyAt(at, vm));
  await at.vmware.start(vm.id);
}

/**
 * Registers a copy, and resolves with its ID on that VMware host. The copy must be the VM, or the next copy
 * of an order.
 */
export async function registerOnVmware(at: VmwareAt, vm: VmwareCopy): Promise<string> {
  const entry = await readEntry(at.host, vm).catch(asConflict);
  const copy = copyAt(at, vm);
  if (standingOf(entry, copy.id) !== 'pending')
    await judged(at.host, entry, copy, 'registered').catch(asConflict);
  return await at.vmware.register(vm.vmx);
}

export async function autostartOnVmware(at: VmwareAt, vm: Registered, entry?: AutostartEntry): Promise<void> {
  await mustBeTheVm(at.host, vm, copyAt(at, vm), 'given autostart').catch(asConflict);
  await at.vmware.setAutostart(vm.id, true, entry);
}
