import { MinimeError } from '../../contract/errors.ts';
import { isAlone } from '../../contract/host-api/manifest.ts';
import type { Copy, CopyEntry, Sighting } from '../../contract/vm/copies.ts';
import type { AutostartEntry } from '../../contract/vmware/vmwareState.ts';
import { pause } from '../../util/time.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { readMaintenance } from '../policy/notes.ts';
import { hasFlag } from '../run-files/flags.ts';
import { mustKeepPledge } from '../survey/pledges.ts';
import type { Reached } from '../vmware/hosts/reach.ts';
import { readVmwareSettings } from '../vmware/hosts/settings.ts';
import {
  isRedundant,
  kvmCopyId,
  type NamedVm,
  settled,
  standingOf,
  vmwareCopyId,
  vmxOfCopy,
} from './entry.ts';
import { mustBeNoExport } from './exports.ts';
import { locateCopies } from './locate.ts';
import { readEntry } from './majority.ts';
import { changeOrder, isInProgress, isOrderedHere, mustHaveNoOrder, noteStart } from './order.ts';
import { whilePoweringOn } from './poweringOn.ts';
import { rememberAutostart } from './rememberedAutostart.ts';
import { saveOutdatedHere } from './saveDefinition.ts';
import { knownCopies } from './store.ts';
import { chooseRemedy, hasOrder, notCurrent } from './words.ts';
/** The only code that starts or registers a VM, or gives it autostart. Lint refuses these calls elsewhere. */

/**
 * Rejects with `conflict` unless this copy is the VM, and with `busy` while that is not known. `done` completes
 * "web was not …".
 */
export async function mustBeTheVm(
  host: Host,
  vm: NamedVm,
  copy: Copy,
  done: string,
): Promise<CopyEntry | undefined> {
  return await judged(host, await readEntry(host, vm), copy, done);
}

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
    const adopt = order.next.copy.id === copy.id;
    entry = await changeOrder(host, entry, order.id, (now) => settled(now, adopt));
    if (entry.order?.next !== undefined) throw hasOrder(entry.name, entry.order);
  }
  if (standingOf(entry, copy.id) !== 'current') throw notCurrent(entry, copy, done);
  return entry;
}

/** No lock guards against another copy, which a hypervisor's autostart or an admin may have started. */
async function mustRunNowhereElse(host: Host, { uuid, name }: NamedVm, copy: Copy): Promise<void> {
  const { copies } = await locateCopies(host, uuid, { hurried: true });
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
 * Rejects with `conflict` if the Linux host `target`, by default this one, is in maintenance or shuts down. Each order
 * that would add a running VM to a host asks this when it begins, and again when its long work has ended. A failover
 * asks in its survey.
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
  /** For an admin's start: also looks for other copies of a VM without an entry, which no failover waits for. */
  thorough?: boolean;
}

async function copyDefinedHere(host: Host, uuid: string): Promise<Copy> {
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  return { id: kvmCopyId(vm?.spec.copyMark), host: await nodeNameOf(host) };
}

/** Rejects unless the copy that is defined on this host may run now. */
export async function mustBeStartable(
  host: Host,
  vm: NamedVm,
  { thorough = false }: StartOptions = {},
): Promise<CopyEntry | undefined> {
  const entry = await readEntry(host, vm);
  // The caller has surveyed the Linux hosts.
  if (entry === undefined && !(thorough && (await readVmwareSettings(host)).hosts.length > 0))
    return undefined;
  const copy = await copyDefinedHere(host, vm.uuid);
  const { current } = (await judged(host, entry, copy, 'started')) ?? {};
  await mustRunNowhereElse(host, vm, copy);
  await mustBeNoExport(host, vm.uuid, current);
  if (entry !== undefined) await mustKeepPledge(host, vm.name);
  return entry;
}

export async function startOnKvm(host: Host, vm: NamedVm, signal?: AbortSignal): Promise<void> {
  const entry = await mustBeStartable(host, vm);

  signal?.throwIfAborted();
  await host.hypervisor.start(vm.uuid, signal);
  // The VM runs by now. This process may end with the call, but the next tier must not wait for a slow host.
  if (entry?.order !== undefined)
    await pause(host.clock, 2000, { woken: noteStart(host, entry, await nodeNameOf(host)) });
}

/** Asks no other host: a VM that storage has paused must go on without a majority too. */
export async function resumeOnKvm(host: Host, uuid: string): Promise<void> {
  const entry = (await knownCopies(host)).get(uuid);
  if (entry !== undefined) {
    const copy = await copyDefinedHere(host, uuid);
    if (standingOf(entry, copy.id) === 'outdated') throw notCurrent(entry, copy, 'resumed');
    if (entry.order?.next?.copy.id === copy.id) await judged(host, entry, copy, 'resumed');
  }
  await host.hypervisor.resume(uuid);
}

/** Switches libvirt's own autostart on. */
export async function autostartOnKvm(host: Host, vm: NamedVm): Promise<void> {
  const entry = await mustBeTheVm(host, vm, await copyDefinedHere(host, vm.uuid), 'given autostart');
  await mustBeNoExport(host, vm.uuid, entry?.current);
  await host.hypervisor.setAutostart(vm.uuid, true);
}

/** For a copy that has just become the VM. In a cluster libvirt must not have it for a moment: this host may fail in it. */
export async function handOnAutostart(host: Host, vm: NamedVm): Promise<void> {
  const config = await host.config();
  if (config === undefined || isAlone(config)) await autostartOnKvm(host, vm);
  else await rememberAutostart(host, vm.uuid, vm.name);
}

/**
 * The last restore point must be of the VM: a restore takes it, and retention deletes others for it. A host that is current
 * asks no other, which would cost each backup a connection.
 */
export async function mustBeWorthBackingUp(host: Host, vm: NamedVm & { copyId: string }): Promise<void> {
  const known = (await knownCopies(host)).get(vm.uuid);
  const isSettled = known?.order === undefined && standingOf(known, vm.copyId) === 'current';
  const entry =
    isSettled && (await hasFlag(host, 'copies-current'))
      ? known
      : await mustBeTheVm(host, vm, { id: vm.copyId, host: await nodeNameOf(host) }, 'backed up');
  await mustBeNoExport(host, vm.uuid, entry?.current);
}

/** Before a live migration to this host, which replaces any definition here. */
export async function mustBeReceivable(host: Host, vm: NamedVm, from: string): Promise<void> {
  const entry = await readEntry(host, vm);
  if (entry === undefined) return;
  // A move with a replica has an order of this host.
  if (
    entry.order?.next?.lostS === 0 &&
    entry.current?.copy.host === from &&
    (await isOrderedHere(host, vm.uuid))
  )
    return await saveOutdatedHere(host, entry);
  await mustHaveNoOrder(host, vm);
  const { copyMarks } = await host.peers.call(from, 'survey', {}, surveying);
  // A host that is not updated yet reports no marks.
  if (copyMarks !== undefined)
    await judged(
      host,
      entry,
      { id: kvmCopyId(copyMarks[vm.uuid]), host: await nodeNameOf(host) },
      'accepted',
    );
  await saveOutdatedHere(host, entry);
}

const surveying = { timeoutMs: 10_000 };

/** Before a clean-up removes this host's definition of a VM because `holder` has it. */
export async function isRedundantHere(host: Host, vm: NamedVm, holder: string): Promise<boolean> {
  const entry = await readEntry(host, vm);
  const here = entry && (await host.hypervisor.vms()).find(({ uuid }) => uuid === vm.uuid);
  return (
    here === undefined || isRedundant(entry, here, await host.peers.call(holder, 'survey', {}, surveying))
  );
}

type VmwareAt = Pick<Reached, 'host' | 'vmware'> & { known: { name: string } };
/** `uuid`: also of a registration that is invalid, whose own is empty. */
type VmwareCopy = NamedVm & { vmx: string };
type Registered = VmwareCopy & { id: string };

const copyAt = ({ known }: VmwareAt, { vmx }: VmwareCopy): Copy => ({
  id: vmwareCopyId(vmx),
  host: known.name,
});

/** VMware's `busy` means that a lock holds, which proves that a host lives. No refusal of ours may pass for that. */
const asConflict = (error: unknown): never => {
  throw error instanceof MinimeError ? new MinimeError({ ...error.info, kind: 'conflict' }) : error;
};

/** Rejects with `conflict` if the record forbids it, otherwise as `VmwareHost.start`. */
export async function startOnVmware(
  at: VmwareAt,
  vm: Registered,
  { thorough = false }: StartOptions = {},
): Promise<void> {
  const start = (): Promise<void> => checkAndPowerOn(at, vm, thorough);
  // Without an entry, it has no other copy to choose.
  await ((await knownCopies(at.host)).has(vm.uuid) ? whilePoweringOn(at.host, vm.uuid, start) : start());
}

async function checkAndPowerOn(at: VmwareAt, vm: Registered, thorough: boolean): Promise<void> {
  const entry = await mustBeTheVm(at.host, vm, copyAt(at, vm), 'started').catch(asConflict);
  // A power-on may wait minutes for a lock, during which an order would take the VM for off.
  if (entry?.order !== undefined && entry.order.id !== entry.current?.id)
    await mustHaveNoOrder(at.host, vm).catch(asConflict);
  if (entry !== undefined || thorough) await mustRunNowhereElse(at.host, vm, copyAt(at, vm));
  await at.vmware.start(vm.id);
}

/** Resolves with its ID. An order may register its next copy. */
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
