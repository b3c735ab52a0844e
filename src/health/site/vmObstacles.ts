import type { Finding } from '../../contract/finding.ts';
import type { Trial } from '../../contract/vm/trial.ts';
import { isMissed, type StrandedVm } from './leftVms.ts';

/** For a VM that is down together with its host, although it should run. */
export function notRestarted(left: StrandedVm | null): Finding | null {
  const cause = left?.told?.reasons.join(' ') ?? '';
  return !isMissed(left)
    ? null
    : {
        id: 'vm-not-restarted',
        severity: 'error',
        title: 'No other host could start it.',
        ...(cause === '' ? {} : { cause }),
      };
}

/** `tried`: trials by all other hosts. */
export function allTrialsFailed(tried: readonly TriedOn[]): Finding | null {
  if (tried.length === 0 || tried.some(({ trial }) => trial.obstacles.length === 0)) return null;
  return {
    id: 'vm-trials-failed',
    severity: 'error',
    title: 'No other host can start it.',
    cause: 'Each of them has tried.',
    remedy: 'Fix what is listed below on at least one of them. It is then tried again automatically.',
  };
}

export function replicaInMaintenance(
  holder: string | undefined,
  inMaintenance: readonly string[],
): Finding | null {
  if (holder === undefined || !inMaintenance.includes(holder)) return null;
  return {
    id: 'vm-replica-missing',
    severity: 'warning',
    title: `Its replica is on ${holder}, which is in maintenance and starts no VMs.`,
    remedy: 'End the maintenance, or choose another host for the replica.',
  };
}

/** The VM's own host leaves these to the trials. */
const leftToTrials: readonly Finding['id'][] = ['vm-disk-unknown', 'vm-host-thing', 'vm-host-device'];

/** Null if one host has proved all of the VM, or none has tried yet and its own host has no doubt. */
export function notProvedByTrials(findings: readonly Finding[], tried: readonly TriedOn[]): Finding | null {
  const passed = tried.map(({ trial }) => trial).filter(({ obstacles }) => obstacles.length === 0);
  if (passed.some(({ leftOut }) => leftOut.length === 0)) return null;
  if (tried.length === 0 && findings.every(({ id }) => !leftToTrials.includes(id))) return null;
  const lack = tried[0]?.trial.obstacles[0];
  const title =
    passed[0] === undefined
      ? `No other host has passed a trial start of it yet${lack === undefined ? '' : `: ${lack.title}`}.`
      : `Not proved for other hosts: ${passed[0].leftOut.join(', ')}.`;
  return { id: 'vm-not-proved', severity: 'warning', title, cause: 'A failover tries the VM, but may fail.' };
}

/**
 * Why a failover could not use the definition on the quorum disk, even if all hosts can reach the VM's disks.
 */
export function storedObstacle(sync: SyncState, home: string, vm: string): Finding | null {
  const about = { severity: 'error' as const, host: home, subject: vm };
  switch (sync) {
    case 'tampered':
      return {
        ...about,
        id: 'definition-tampered',
        title: 'Its saved definition was changed by someone else.',
        cause: 'Its signature does not match the cluster key, so a failover refuses to start it.',
        remedy: `Find out who can write to the quorum disk of ${home}, then sync that host to store it again.`,
      };
    case 'unreadable':
      return {
        ...about,
        id: 'definition-unreadable',
        title: 'Its saved definition cannot be read.',
        cause: 'It is cut short or damaged, so a failover could not start it.',
        remedy: `Sync ${home} now. If that does not help, check its quorum disk.`,
      };
    case 'never':
      return {
        ...about,
        id: 'definition-missing',
        title: 'Its definition has not been saved yet.',
        cause: `The quorum disk of ${home} does not hold it, so a failover could not start it.`,
        remedy: `It is saved within seconds of its definition. If this lasts, sync ${home} and look at its problems.`,
      };
    case 'current':
    case 'stale':
    case 'unknown':
      return null;
  }
}

/** State of the definition on the quorum disk. `unknown`: no connected host can read the disk. */
export type SyncState = 'current' | 'stale' | 'never' | 'tampered' | 'unreadable' | 'unknown';

/** What another host found in a trial start of the VM. */
export interface TriedOn {
  host: string;
  trial: Trial;
}
