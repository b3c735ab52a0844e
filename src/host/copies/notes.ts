import type { CopyEntry } from '../../contract/vm/copies.ts';
import { lossInWords } from '../../contract/vm/replicas.ts';
import { readVmwareSettings } from '../cluster/vmware-access/settings.ts';
import type { Host } from '../host.ts';
import type { NamedVm } from '../store/register/entry.ts';
import { isPointOf, vmxOfCopy } from '../store/register/entry.ts';
import { pollReplicas } from '../store/voters.ts';
import { lastSeenVms, listedHosts } from '../wanted/vmLists.ts';
import type { Located } from './locate.ts';
import { generationText } from './words.ts';

/** What the preview of a restore says about other copies. */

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
  const sent = [...answers.values()].flatMap((each) => each.sent).filter((each) => each.uuid === uuid);
  // No warning is needed while a Linux host still renews the replica from the VM's own disks.
  // `from` is set only for a VM on ESXi. A last pass that was merely `busy` does not count as failed.
  const isRenewed = sent.some(({ from, error }) => from === undefined && (error?.kind ?? 'busy') === 'busy');
  if (isRenewed) return [];
  // This map has the seconds of writes that each replica lacks, by its host. Each host reports the replicas
  // that it keeps (`held`), and the keeper also those of VMs on ESXi. One without `lossS` cannot start.
  const losses = new Map<string, number>();
  for (const [other, { held, onEsxi = {} }] of answers)
    for (const { host: holder = other, lossS } of [
      onEsxi[uuid] ?? [],
      held.filter((each) => each.uuid === uuid).map((each) => ({ ...each, host: other })),
    ].flat())
      if (lossS !== undefined) losses.set(holder, lossS);
  const isOnKvm = entry?.current !== undefined && vmxOfCopy(entry.current.copy.id) === undefined;
  // If no VMware host lists the VM, only a start searches the datastores for its replica. So here we know
  // only that the settings ask for one.
  const isWishedOnEsxi = [...answers.values()].some(({ settings }) => settings.vmware?.[uuid] !== undefined);
  if (losses.size === 0 && !isOnKvm && isWishedOnEsxi)
    return [
      `${name} may have a replica with newer data, which is given up with this. "vmcl replica start" shows its age.`,
    ];
  const unasked = [...silent.keys()].filter((other) => other !== entry?.current?.copy.host);
  // While the VM's host still has its disks, they are newer than any replica.
  const hasDisks = sent.some(({ error }) => error?.kind !== 'not-found');
  const isWishedOnKvm = [...answers.values()].some(({ settings }) => uuid in settings.vms);
  if (losses.size === 0 && unasked.length > 0 && !hasDisks && isWishedOnKvm)
    return [
      `${unasked.join(' or ')} may have a replica of ${name} with newer data, which is given up with this. Bring it back first, if you can.`,
    ];
  return [...losses].map(([holder, lossS]) => replicaNote(holder, name, lossS));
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
 * Warns if the restore point may hold data that was given up: the point is older than the current generation,
 * but not older than the state from which that generation continued. Pure.
 */
export function discardedPointNotes(
  entry: CopyEntry | undefined,
  point: { name: string; at: number },
): string[] {
  const current = entry?.current;
  // A generation with `lostS` continues from a replica or from old disks, not from a restore point.
  if (current === undefined || current.lostS !== undefined || isPointOf(current, point)) return [];
  // The fork is the restore point of the generation, and the names of points sort by time. If it has no
  // point, the time counts until which the oldest known copy was the VM.
  const isAfterFork =
    current.point === undefined ? point.at >= (entry?.former.at(-1)?.until ?? 0) : point.name > current.point;
  return isAfterFork
    ? [`This restore point may have data that was given up. ${generationText(current)}`]
    : [];
}
