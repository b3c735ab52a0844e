import type { CopyEntry } from '../../contract/vm/copies.ts';
import { lossInWords, type ReplicasSection } from '../../contract/vm/replicas.ts';
import { readVmwareSettings } from '../cluster/vmware-access/settings.ts';
import type { Host } from '../host.ts';
import type { NamedVm } from '../store/register/entry.ts';
import { isPointOf, vmxOfCopy } from '../store/register/entry.ts';
import { pollReplicas } from '../store/voters.ts';
import { lastSeenVms, listedHosts } from '../wanted/vmLists.ts';
import type { Located } from './locate.ts';
import { generationText } from './words.ts';

/*
 * Before a restore makes another copy the VM, its preview warns the admin of what that gives up or puts at
 * risk. Each function here returns the sentences for one such risk, and none if it does not apply.
 */

/** Warns of hosts that may have the VM and start it, whatever the record says. */
export async function oldHostNotes(
  host: Host,
  { uuid, name }: NamedVm,
  { off, notUpdated, copies, silentVmware }: Located,
  wasOnVmware: boolean,
): Promise<string[]> {
  const seen = (await lastSeenVms(host)).get(uuid);
  // These hosts have sent a list of their VMs at some time.
  const listed = off.length === 0 ? [] : await listedHosts(host);
  const fateOn = (other: string): string => {
    if (!listed.includes(other))
      return `${other} has never reported its VMs. It may have an older host program, or libvirt's autostart, and then starts it at its next boot.`;
    if (seen?.host === other && seen.startsByItself === true)
      return `Its autostart was left to libvirt, so it runs twice once ${other} boots.`;
    return 'It is kept, and does not start unless libvirt still has its autostart.';
  };
  const notes = [
    ...off.map(
      (other) =>
        `${other} is off. If it has ${name}, that copy becomes outdated, even if its data is newer. ${fateOn(other)}`,
    ),
    ...notUpdated.map(
      (other) => `${other} has an older host program, which would start an outdated copy. Update it.`,
    ),
  ];
  if (wasOnVmware && seen === undefined && copies.length + silentVmware.length === 0)
    notes.push(
      `None of Minime's hosts has ${name}. If another VMware host has, keep it off there: it would run twice.`,
    );
  return notes;
}

const replicaNote = (holder: string, name: string, lossS: number): string =>
  `${holder} has a replica of ${name} that lacks at most ${lossInWords(lossS)}, and is given up with this. To keep that data, start the VM from its replica instead.`;

/**
 * Warns of the replicas that are given up when another copy becomes the VM. A replica that is no longer
 * renewed may be all that is left of the VM's last data.
 */
export async function replicaNotes(
  host: Host,
  { uuid, name }: NamedVm,
  entry: CopyEntry | undefined,
  wasOnVmware: boolean,
): Promise<string[]> {
  // The first pass of a replication from KVM makes an entry, so a KVM VM without one has no replica.
  if (entry === undefined && !wasOnVmware) return [];
  const { answers, silent } = await pollReplicas(host);
  const sections = [...answers.values()];
  // Each sender reports how its last pass for this VM went.
  const senders = sections.flatMap(({ sent }) => sent).filter((sender) => sender.uuid === uuid);
  if (senders.some(isRenewingFromKvm)) return [];
  const losses = lossesOfReplicas(answers, uuid);
  if (losses.size > 0) return [...losses].map(([holder, lossS]) => replicaNote(holder, name, lossS));

  // No host has reported a replica that can start, but there may be one that no host could report. On ESXi,
  // only a start searches the datastores for the replica of a VM that no VMware host lists any more.
  const isOnKvm = entry?.current !== undefined && vmxOfCopy(entry.current.copy.id) === undefined;
  const isReplicatedOnEsxi = sections.some(({ settings }) => settings.vmware?.[uuid] !== undefined);
  if (!isOnKvm && isReplicatedOnEsxi)
    return [
      `${name} may have a replica with newer data, which is given up with this. "vmcl replica start" shows its age.`,
    ];
  // On KVM, a silent host may have the replica. That matters only if the VM's own disks are gone, since they
  // are newer than any replica.
  const silentOthers = [...silent.keys()].filter((other) => other !== entry?.current?.copy.host);
  const hasOwnDisks = senders.some(({ error }) => error?.kind !== 'not-found');
  const isReplicatedOnKvm = sections.some(({ settings }) => uuid in settings.vms);
  if (silentOthers.length > 0 && !hasOwnDisks && isReplicatedOnKvm)
    return [
      `${silentOthers.join(' or ')} may have a replica of ${name} with newer data, which is given up with this. Bring it back first, if you can.`,
    ];
  return [];
}

/**
 * True if a Linux host still renews the replica from the VM's own disks, so that the replica has no data that
 * those disks lack. A pass that had to wait (`busy`) does not count as failed.
 */
function isRenewingFromKvm({ from: esxiHost, error }: ReplicasSection['sent'][number]): boolean {
  return esxiHost === undefined && (error === undefined || error.kind === 'busy');
}

/**
 * Returns the seconds of writes that each replica of a VM lacks, by its host. It lists those that can start.
 */
function lossesOfReplicas(sections: ReadonlyMap<string, ReplicasSection>, uuid: string): Map<string, number> {
  const losses = new Map<string, number>();
  for (const [reporter, { held, onEsxi }] of sections) {
    // The keeper reports the replicas on ESXi hosts, and each Linux host those that it keeps itself.
    const ofKeeper = onEsxi?.[uuid];
    if (ofKeeper?.lossS !== undefined) losses.set(ofKeeper.host ?? reporter, ofKeeper.lossS);
    for (const replica of held)
      if (replica.uuid === uuid && replica.lossS !== undefined) losses.set(reporter, replica.lossS);
  }
  return losses;
}

/**
 * Warns that Minime takes over an autostart that was left to the hypervisor. This concerns a VM that comes to
 * another Linux host.
 */
export async function keptAutostartNotes(
  host: Host,
  { uuid }: NamedVm,
  isOfVmware: boolean,
): Promise<string[]> {
  // The list of the VM's last Linux host tells. If no such host had the VM, the settings of VMware tell.
  const wasKept =
    (await lastSeenVms(host)).get(uuid)?.startsByItself ??
    (isOfVmware && (await readVmwareSettings(host)).keptAutostart?.includes(uuid));
  return wasKept === true
    ? [
        'Minime takes over its autostart. If the cluster needs it in order to start, run "vmcl autostart keep" on its new host.',
      ]
    : [];
}

/**
 * Warns if the restore point may hold data that an earlier restore has given up. Example: on Friday, the VM
 * was restored from Monday's point. Wednesday's point then has two days of data that the VM has not had
 * since.
 */
export function discardedPointNotes(
  entry: CopyEntry | undefined,
  point: { name: string; at: number },
): string[] {
  const current = entry?.current;
  // A generation with `lostS` continues from a replica or from old disks, not from a restore point.
  if (current === undefined || current.lostS !== undefined || isPointOf(current, point)) return [];
  // The fork is the point from which the VM was restored, Monday's in the example. Names of points sort by
  // time. If the generation names no point, the fork is taken to be the end of the oldest known copy.
  const isAfterFork =
    current.point === undefined ? point.at >= (entry?.former.at(-1)?.until ?? 0) : point.name > current.point;
  return isAfterFork
    ? [`This restore point may have data that was given up. ${generationText(current)}`]
    : [];
}
