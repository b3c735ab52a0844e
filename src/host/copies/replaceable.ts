import { MinimeError } from '../../contract/errors.ts';
import type { CopyEntry, Sighting } from '../../contract/vm/copies.ts';
import { withHost } from '../cluster/vmware-access/reach.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { type NamedVm, standingOf, vmxOfCopy } from '../store/register/entry.ts';
import { readEntry } from '../store/register/register.ts';
import { mayRunThere } from '../store/voters.ts';
import { lastSeenVms } from '../wanted/vmLists.ts';
import { type Located, locateCopies } from './locate.ts';
import { discardedPointNotes, oldHostNotes, replicaNotes } from './notes.ts';
import { mustNotHaveLeftSince } from './order.ts';
import { ranMeanwhile } from './words.ts';

/*
 * This file checks that a restore or a move may make another copy the VM: no other copy may be running. It
 * also collects the warnings that the preview shows about the other copies.
 *
 * A copy is `silent` if its VMware host does not answer, so that only its last state is known.
 */

const isOnKvm = ({ id }: { id: string }): boolean => vmxOfCopy(id) === undefined;

const notReplaced = 'its disks are not replaced';
/**
 * A copy counts as on while it is being started. A start that the record refuses, or that fails, has ended
 * after this time.
 */
const failingStartMs = 3000;

/** Throws `conflict` if one of these copies runs, or a silent Linux host may run one. */
export function mustAllBeOff(
  { name }: NamedVm,
  self: string,
  { copies, silent }: Located,
  consequence: string,
  remedy: string,
): void {
  const running = copies.find((copy) => copy.power === 'on' && copy.silent !== true);
  if (running !== undefined) {
    const where = running.host === self ? 'this host' : running.host;
    throw new MinimeError({
      kind: 'conflict',
      message: `The VM ${name} runs on ${where}, so ${consequence}.`,
      remedy,
    });
  }
  if (silent[0] !== undefined) throw mayRunThere(name, silent[0].host, silent[0].cause, consequence);
}

/** Rejects with `conflict` unless it is confirmed that no Linux host runs the VM. */
export async function mustBeOff(host: Host, vm: NamedVm, consequence: string): Promise<void> {
  const found = await locateCopies(host, vm.uuid);
  const copies = found.copies.filter(isOnKvm);
  mustAllBeOff(vm, await nodeNameOf(host), { ...found, copies }, consequence, 'Back it up where it runs.');
}

/** Describes the restore in place that `mustBeReplaceable` checks. */
export interface Replacing {
  to: 'kvm' | 'vmware';
  point: { name: string; at: number };
  /** The Linux host that had the VM when the restore point was made. */
  backedUpOn?: string | undefined;
  /** True if the copy on this host may still run, because the caller shuts it down. */
  mayRunHere?: boolean;
  /** True if the VM was on VMware once, so that any VMware host may have it. */
  isOfVmware: boolean;
  /**
   * True for a move, which has dealt with the VMware hosts itself. The VM is down meanwhile, so the check
   * only makes sure that no copy runs, and returns no notes.
   */
  isMove?: boolean;
  /**
   * When the restore began, by `clock.elapsed`. Another copy that has started since has newer data, even if
   * it is off again. The order does not know of a start that came before it was entered.
   */
  since?: number | undefined;
}

/**
 * Call this before a restore in place. Rejects with `conflict` if a copy runs, or if the VM still exists on
 * another platform or VMware host. `notes` says what becomes of the other copies, for the preview.
 */
export async function mustBeReplaceable(
  host: Host,
  vm: NamedVm,
  { to, mayRunHere = false, isOfVmware, isMove = false, point, backedUpOn, since }: Replacing,
): Promise<{ notes: string[]; copies: Sighting[]; hadAutostart?: boolean }> {
  const self = await nodeNameOf(host);
  const { hosts: members = [] } = (await clusterHosts(host)) ?? {};
  const entry = await readEntry(host, vm);
  const wasOnVmware = isOfVmware || (entry?.current !== undefined && !isOnKvm(entry.current.copy));
  const isHere = (copy: Sighting): boolean => copy.host === self && isOnKvm(copy);
  const found = await afterFailingStarts(host, async () => {
    const all = await locateCopies(host, vm.uuid, { everyVmwareHost: wasOnVmware && !isMove });
    // With `mayRunHere`, the caller shuts the copy on this host down, so the checks below leave it out.
    return mayRunHere ? { ...all, copies: all.copies.filter((copy) => !isHere(copy)) } : all;
  });

  // A restore to KVM replaces the copy on this host, so that copy is not one of the others.
  const others = found.copies.filter((copy) => to === 'vmware' || !isHere(copy));
  const currentOthers = others.filter(({ id }) => standingOf(entry, id) === 'current');
  // A restore to KVM simply makes the copy on another Linux host outdated. VMware knows nothing of outdated
  // copies, so where it is involved, an admin must first remove any current copy whose host answers.
  const involvesVmware = (copy: Sighting): boolean => to === 'vmware' || !isOnKvm(copy);
  const existing = currentOthers.find((copy) => copy.silent !== true && involvesVmware(copy));
  if (existing !== undefined && !isMove) throw stillExists(vm.name, existing, to);
  mustAllBeOff(vm, self, found, notReplaced, 'Shut it down first, or restore it as a new VM.');
  const tookMs = since === undefined ? 0 : host.clock.elapsed() - since;
  const ran = currentOthers.find(({ startedAgoMs = tookMs }) => startedAgoMs < tookMs);
  if (ran !== undefined) throw ranMeanwhile(vm.name, { cause: 'restore', ranOn: ran.host });
  if (isMove) return { notes: [], copies: found.copies };

  const isDefinedHere = mayRunHere || found.copies.some(isHere);
  const notes = [
    ...currentOthers
      .filter(({ silent }) => silent !== true)
      .map(
        (copy) => `Its copy on ${copy.host} becomes outdated. It is kept, and Minime no longer starts it.`,
      ),
    ...(await replicaNotes(host, vm, entry, wasOnVmware)),
    ...(isDefinedHere ? [] : await oldHostNotes(host, vm, found, wasOnVmware)),
    ...discardedPointNotes(entry, point),
    ...(await leftWithHostNotes(host, vm, entry, found)),
    ...(await silentVmwareNotes(host, vm, found)),
  ];
  const seen = (await lastSeenVms(host)).get(vm.uuid);
  // No host has the VM, no list of VMs names it, and the record does not place it anywhere.
  const isUnknown =
    !isDefinedHere && others.length === 0 && seen === undefined && entry?.current === undefined;
  if (isUnknown && backedUpOn !== undefined && ![self, ...members].includes(backedUpOn))
    notes.push(
      `${backedUpOn} had ${vm.name} last, and cannot be asked from here. If it is still there, make sure that it stays off: it would run twice.`,
    );
  await mustNotHaveLeftSince(host, vm, members);
  const hadAutostart = currentOthers.some(({ autostart }) => autostart) || seen?.autostart === true;
  return { notes, copies: found.copies, hadAutostart };
}

/** Locates the copies. If one seems to run on KVM, it waits for a failing start to end, and looks again. */
async function afterFailingStarts(host: Host, locate: () => Promise<Located>): Promise<Located> {
  const found = await locate();
  if (!found.copies.some((copy) => copy.power === 'on' && isOnKvm(copy))) return found;
  await host.clock.sleep(failingStartMs);
  return await locate();
}

/**
 * Returns the host that had the VM last, if that host has left the cluster and no member runs the VM. A host
 * that is removed keeps its VMs running.
 */
export async function leftWithHost(
  host: Host,
  { uuid }: NamedVm,
  entry: CopyEntry | undefined,
  { copies }: Located,
): Promise<string | undefined> {
  const seen = (await lastSeenVms(host)).get(uuid);
  const copy = seen === undefined ? entry?.current?.copy : { id: seen.copyId, host: seen.host };
  if (copy === undefined || !isOnKvm(copy)) return undefined;
  // The VM has not left if a member runs this copy. If no list of VMs names the VM, it is enough that a
  // member has the copy.
  const sightings = copies.filter(({ id }) => id === copy.id);
  const isStillInCluster =
    seen === undefined ? sightings.length > 0 : sightings.some(({ power }) => power === 'on');
  if (isStillInCluster) return undefined;
  const hasHostLeft = (await clusterHosts(host))?.hosts.includes(copy.host) === false;
  return hasHostLeft ? copy.host : undefined;
}

/** Warns if the VM may still run on a host that has left the cluster. */
export async function leftWithHostNotes(
  host: Host,
  vm: NamedVm,
  entry: CopyEntry | undefined,
  found: Located,
): Promise<string[]> {
  const gone = await leftWithHost(host, vm, entry, found);
  return gone === undefined
    ? []
    : [
        `${gone} has left the cluster. If ${vm.name} is still there, make sure that it stays off, also when ${gone} boots: it would run twice.`,
      ];
}

/**
 * Warns of each silent VMware host. Such a host is the usual reason for a restore, and most have no
 * management board to prove that they are off. So an admin who continues after these notes declares that the
 * host is off. Rejects with `conflict` if a silent host that may have run the VM last still answers over SSH
 * or to a ping.
 */
export async function silentVmwareNotes(
  host: Host,
  { name }: NamedVm,
  { copies, silentVmware }: Located,
): Promise<string[]> {
  for (const copy of copies.filter(({ silent, power }) => silent === true && power !== 'off')) {
    const { ssh, ping } = await withHost(host, copy.host, ({ vmware }) => vmware.signsOfLife());
    if (!ssh && !ping) continue;
    throw new MinimeError({
      kind: 'conflict',
      message: `${name} may still run on ${copy.host}, so nothing was changed.`,
      cause: `${copy.host} does not report its VMs, but answers ${ssh ? 'over SSH' : 'a ping'}.`,
      remedy: `Wait until it reports them, or switch ${copy.host} off.`,
    });
  }
  return silentVmware.map(
    (other) =>
      `${other} does not answer. If ${name} is still there, make sure that it stays off: it would run twice. Go on only if ${other} is off. Minime no longer starts that copy, but the host's own autostart may when it boots.`,
  );
}

const stillExists = (name: string, { host, power }: Sighting, to: Replacing['to']): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} still exists on ${host}, so it is not restored in its place.`,
    cause:
      power === 'unknown'
        ? `${host} cannot read its files now. It may still be in memory, and continue when its storage is back.`
        : undefined,
    remedy: `Restore it as a new VM, or remove it from ${host} first.${to === 'kvm' && power !== 'unknown' ? ' To keep its present data, move it to KVM.' : ''}`,
  });
