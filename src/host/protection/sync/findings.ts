import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { libvirtLog } from '../../../provision/libvirtDaemons.ts';
import { findingOf } from '../../util/findingOf.ts';

/*
 * This file has the findings of a sync. A finding is a problem as admins see it. `host` is the name of the
 * host that syncs, and `subject` names what the problem is about, usually a VM.
 */

type Failure = Pick<Finding, 'id' | 'title' | 'cause' | 'remedy'>;

/** Explains, from a file system error, why something could not be written to a quorum disk. */
export function writeFailure(host: string, subject: string, error: NodeJS.ErrnoException): Finding {
  return { severity: 'error', host, subject, ...failureOf(host, subject, error) };
}

function failureOf(host: string, subject: string, { code, message }: NodeJS.ErrnoException): Failure {
  const kept = `The definition of ${subject} that was saved before, if any, is kept.`;
  if (code === 'ENOSPC' || code === 'EDQUOT') {
    return {
      id: 'quorum-disk-full',
      title: `The quorum disk of ${host} is full: ${subject} was not saved.`,
      cause: kept,
      remedy: 'Remove what does not belong there, or give the host a bigger quorum disk.',
    };
  }
  if (code === 'EROFS') {
    return {
      id: 'quorum-disk-read-only',
      title: `The quorum disk of ${host} is read-only: ${subject} was not saved.`,
      cause: kept,
      remedy: 'Check the kernel log and the storage, then restart the resource, which mounts it again.',
    };
  }
  return {
    id: 'quorum-disk-write-failed',
    title: `${subject} could not be saved to the quorum disk of ${host}.`,
    cause: `${message}. ${kept}`,
    remedy: 'Look at the kernel log and the storage.',
  };
}

export const notHere = (host: string): Finding => ({
  id: 'quorum-disk-not-here',
  severity: 'warning',
  host,
  title: `The quorum disk of ${host} is not mounted here: nothing was synced.`,
  cause: 'Pacemaker mounts it; until then there is nothing to sync to.',
  remedy: 'If this lasts, check the resource of the quorum disk.',
});

/**
 * Explains why libvirt's autostart could not be taken over. Throws `thrown` again if it is a defect of ours.
 */
export function autostartNotTakenOver(host: string, thrown: unknown): Finding {
  const about = { id: 'autostart-not-taken-over', severity: 'warning', host } as const;
  if (thrown instanceof MinimeError) return findingOf(thrown, about);
  const { code, message } = thrown as NodeJS.ErrnoException;
  if (code === undefined) throw thrown;
  return {
    ...about,
    title: `${host} cannot write its own files, so libvirt still starts some VMs itself when it boots.`,
    cause: message,
    remedy: `Free space on the system disk of ${host}, or repair it.`,
  };
}

export const keptHidden = (host: string, subject: string): Finding => ({
  id: 'definition-kept-hidden',
  severity: 'warning',
  host,
  subject,
  title: `libvirt does not list ${subject}, but its definition is on this host.`,
  cause: 'libvirt could not load it; its saved definition is kept.',
  remedy: `Look for the reason in ${libvirtLog}.`,
});

export const keptMany = (host: string, subject: string): Finding => ({
  id: 'definition-kept-many',
  severity: 'warning',
  host,
  subject,
  title: `${subject} is gone from this host together with most other VMs.`,
  cause: 'This may be a fault, so saved definitions are kept for ten more minutes.',
  remedy: 'If the VMs were removed on purpose, there is nothing to do.',
});

/** This is only a warning, because the VM itself is reported as not protected. */
export const notRead = (host: string, subject: string, reason: string): Finding => ({
  id: 'definition-not-read',
  severity: 'warning',
  host,
  subject,
  title: `The definition of ${subject} cannot be read, so it was not saved.`,
  cause: `${reason} If an older one was saved, it is kept.`,
  remedy: `Look at it on ${host}: virsh dumpxml ${subject}.`,
});

export const diskWasOld = (home: string): Finding => ({
  id: 'quorum-disk-was-old',
  severity: 'warning',
  host: home,
  title: `The quorum disk of ${home} held an old state. ${home} has rewritten it.`,
  cause: 'A snapshot of the storage was restored, or someone put old data back.',
  remedy: `If no one restored a snapshot, find out who can write to the shared storage. If ${home} has just booted, check which VMs run: it started those that ran when the old state was saved.`,
});
