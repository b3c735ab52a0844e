import type { ErrorInfo } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import type { CopyEntry, CopyOrder, Sighting } from '../../contract/vm/copies.ts';
import { headsOf, outdatedSince, standingOf, vmxOfCopy } from '../store/register/entry.ts';
import { chooseRemedy, generationText, utcTime } from './words.ts';

/* This file has the findings about the copies of a VM. A finding is a problem as admins see it. */

/**
 * Returns the finding about an outdated or disputed copy, and undefined for the copy that is the VM or is
 * about to be. `self` is the Linux host that reports the finding. `isOnlyCopy` is true if no host has the
 * copy that the record names.
 */
export function copyFinding(
  entry: CopyEntry,
  { id, host, power }: Sighting,
  self: string,
  isOnlyCopy = false,
): Finding | undefined {
  const { uuid, name } = entry;
  const standing = standingOf(entry, id);
  const about = {
    host: self,
    subject: host === self ? name : `${name} on ${host}`,
    // The heads are the current generation and its rivals.
    cause: headsOf(entry).map(generationText).join(' '),
  };
  if (standing === 'disputed') {
    return {
      ...about,
      id: 'copy-disputed',
      severity: 'error',
      title: `The copy of ${name} on ${host} is not the only one that was made the VM.`,
      remedy: `Until you decide, none is started, stopped or backed up. For the one with the right data, ${chooseRemedy}`,
      copy: { id, host, uuid, name },
    };
  }
  if (standing !== 'outdated') return undefined;
  const outdatedAt = outdatedSince(entry, id);
  const copy = { id, host, uuid, name, outdatedAt };
  const isOnKvm = vmxOfCopy(id) === undefined;
  const isCurrentOnKvm = entry.current === undefined || vmxOfCopy(entry.current.copy.id) === undefined;
  // A copy's ID is the mark in its definition, or the path of its `.vmx`. If the VM has lost or changed that,
  // it looks like an outdated copy on the same platform.
  if (isOnlyCopy && isOnKvm === isCurrentOnKvm)
    about.cause += ` No host has that copy now. If this is it, after ${isOnKvm ? '"virsh define" or a return to a snapshot' : 'a move of its files'}, make it the VM again.`;
  if (power === 'on') {
    return {
      ...about,
      id: 'copy-outdated-runs',
      severity: 'error',
      title: `An outdated copy of ${name} runs on ${host}.`,
      remedy: `Shut it down at once: ${name} may run twice, and this copy is neither backed up nor protected. To keep it instead, ${chooseRemedy}`,
      copy,
    };
  }
  return {
    ...about,
    id: 'copy-outdated',
    // VMware's own tools start it with one click, and say nothing.
    severity: vmxOfCopy(id) === undefined ? 'warning' : 'error',
    title: `${host} has an outdated copy of ${name}${outdatedAt === undefined ? '' : `, from before ${utcTime(outdatedAt)}`}.`,
    remedy: `Minime does not start it. Remove it if you do not need its data. To use it instead, ${chooseRemedy}`,
    copy,
  };
}

export function interruptedFinding(
  { name, current }: CopyEntry,
  { id, cause, host, next }: CopyOrder,
): Finding {
  // An order has `next` while its switch is undecided. After the switch, `current` has the ID of the order.
  const unswitched =
    next === undefined ? `${name} was not replaced.` : `${name} keeps the disks with which it starts next.`;
  return {
    id: 'order-interrupted',
    severity: 'warning',
    subject: name,
    title: `The ${cause} of ${name} on ${host} was interrupted.`,
    cause: `That host or its process has ended. ${current?.id === id ? `The new copy on ${current.copy.host} is the VM.` : unswitched}`,
    remedy: `Check whether ${name} runs, and begin again if that is still needed.${cause === 'failover' ? '' : ' Unfinished disk files may be left in the folder that you chose.'}`,
  };
}

export const unreadableFinding = (
  host: string,
  path: string,
  { message, cause, remedy }: ErrorInfo,
): Finding => ({
  id: 'copies-unreadable',
  severity: 'error',
  host,
  subject: path,
  title: `${host} cannot read ${path}, which says which copy of a VM is the VM.`,
  cause: [message, cause].filter(Boolean).join(' '),
  remedy:
    remedy ??
    'Another host repairs it if it has the entry. Otherwise remove all other copies of that VM, then this file.',
});

/** The finding for a VM that last ran as an outdated copy, on a host that is silent now. */
export const lastCopyLost = ({ name }: CopyEntry, host: string): Finding => ({
  id: 'copy-outdated-lost',
  severity: 'error',
  subject: name,
  title: `${name} may be down: it last ran on ${host}, which does not answer.`,
  cause: 'That copy counts as outdated, so it does not fail over. No host has the copy that is the VM.',
  remedy: `Bring ${host} back, and make its copy the VM. Or restore ${name}.`,
});

/** The finding for a VM whose new host fell silent before its list of VMs showed the VM. */
export const unlistedCopyLost = ({ name, host }: { name: string; host: string }): Finding => ({
  id: 'copy-outdated-lost',
  severity: 'error',
  subject: name,
  title: `${name} may be down: it is on ${host}, which does not answer.`,
  cause: 'That host fell silent before it had told the others whether the VM runs.',
  remedy: `Bring ${host} back, or restore ${name}.`,
});

/** The finding for one of two hosts that cannot catch up with its partner: see `store/catchUp.ts`. */
export const uncheckedFinding = (host: string, partner: string, cause: string): Finding => ({
  id: 'copies-unchecked',
  severity: 'error',
  host,
  title: `A failover of ${partner} would wait for you: ${host} cannot fetch what changed while it was away.`,
  cause,
  remedy: `Check that the hosts can call each other ("vmcl peers"), and that the system disk of ${host} has room. Minime keeps trying.`,
});
