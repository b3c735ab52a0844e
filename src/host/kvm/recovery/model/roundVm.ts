import type { HostDeath, StartAttempt, Why } from '../../../../contract/cluster/failover.ts';
import type { WantedVm } from '../../../../contract/host-api/survey.ts';

/**
 * The VMs of a failover and how far each has got.
 *
 * | phase | | settled |
 * |---|---|---|
 * | `to-check` | it may be running or starting on `host`: a survey must find out | |
 * | `to-plan` | it runs nowhere and needs a host | |
 * | `planned` | it waits for its start on `host` | |
 * | `starting` | `host` was asked to start it | |
 * | `running` | this failover started it on `host` | yes |
 * | `elsewhere` | it was already running on `host` | yes |
 * | `shut-down` | its owner shut it down on `host`, where it had run | yes |
 * | `down` | it stays down | yes |
 * | `refused` | its definition is not trusted | yes |
 * | `not-wanted` | it did not run before the failure | yes |
 * | `handed` | a previous owner started it and handed it over | yes |
 */
export type Phase =
  | 'to-check'
  | 'to-plan'
  | 'planned'
  | 'starting'
  | 'running'
  | 'elsewhere'
  | 'shut-down'
  | 'down'
  | 'refused'
  | 'not-wanted'
  | 'handed';

/** A lock that keeps a VM from starting. Times are monotonic. */
export interface DiskLock {
  /** False once it was found to have ended. */
  isHeld: boolean;
  /** Absent if QEMU did not name the file. */
  path?: string;
  /** The dead host that has left it, as far as that is known. */
  of?: string | undefined;
  /** When that host died, or else when the lock was first met. */
  since: number;
  leaseS?: number;
  /** When to look at it next. */
  next: number;
}

export interface RoundVm {
  uuid: string;
  name: string;
  /** Hosts whose quorum disks have the VM. Its definition is taken from the first one. */
  homes: string[];
  /** The host that it belongs to, if that was noted. See `homeOf`. */
  belongsTo?: string;
  /** Figures from the run record, or from the definition if the record does not have the VM. */
  figures: WantedVm;
  /** Content of the definition file. Undefined for VMs that are not started. */
  definition?: Buffer;
  tier: number;
  /** Changed only by `setPhase`. */
  readonly phase: Phase;
  host?: string;
  position?: number;
  /** Host and position in the first plan. */
  planned?: { host: string; position: number };
  attempts: StartAttempt[];
  /** Hosts on which it is not tried again, and why. */
  excluded: { host: string; reason: string }[];
  reasons: string[];
  /** What keeps it down. Only valid in the phases `down` and `refused`, and while it waits for a lock. */
  why?: Why;
  /** Set once a start has met a lock on its disk, until it runs. */
  lock?: DiskLock;
  runningAt?: number;
  /** When we found that it runs. Like `check` and `retry`, in monotonic time. */
  upSince?: number;
  /** Homes whose disks no longer have anything of it. */
  handed: Set<string>;
  /** Set once its quorum disk has moved to another host, which continues with it. Nothing more is done here. */
  released?: true;
  /** Host on which it ran or was going to run, and no longer does. That host may still have it defined. */
  lostFrom?: string;
  /** Hosts that had it defined when all were last asked. */
  definedOn?: string[];
  /** Set if it is known to have run on `host`. Otherwise it may only have been about to start there. */
  hasRun?: true;
  /** The target of a migration that had not finished. A process there may be the VM, or only half of it. */
  migratingTo?: string;
  /**
   * Since when it has to be checked, how long it must stay unseen before that proves anything, and when to
   * look for it next.
   */
  check?: { since: number; patientMs: number; next?: number };
  /** True if it stays down because the plan had no host for it. */
  noHost?: boolean;
  /** It stays down because its start on this host may still succeed. */
  mayComeUpOn?: string;
  /** Hosts that died just after they began to start it. */
  deaths?: HostDeath[];
  /** When we noticed that it had stopped by itself, in Unix milliseconds. Deleted once that is handled. */
  crashedAt?: number;
  /** When it stopped by itself while its host was up. */
  ends?: number[];
  /** Set if it stays down until an admin asks to try it again. */
  heldBack?: true;
  /** When an admin last asked to try it again. Earlier failures do not count. */
  forgivenAt?: number;
  /** The host on which an admin wants it to start. */
  chosen?: string;
  /**
   * While it is down: since when, and when the next try is, in monotonic time. Undefined if it
   * stays down for good.
   */
  retry?: { since: number; at: number };
}

const settledPhases: readonly Phase[] = [
  ...(['running', 'elsewhere', 'shut-down', 'down', 'refused', 'not-wanted', 'handed'] as const),
];

export const isSettled = ({ phase }: RoundVm): boolean => settledPhases.includes(phase);

/** True if it has a host, and is about to start there or is starting. */
export const isToStart = ({ phase }: RoundVm): boolean => phase === 'planned' || phase === 'starting';

/**
 * True if a start of it timed out, or if its host no longer tells how the start ended. Later tiers do not wait for such a
 * VM. They wait again once it is known to run nowhere, for example because its host died.
 */
export const hasHung = ({ attempts, phase }: RoundVm): boolean =>
  attempts.some(({ outcome }) => outcome === 'hung' || (outcome === 'unknown' && phase === 'to-check'));

export const waitsForLock = ({ phase, lock }: RoundVm): boolean =>
  phase === 'planned' && lock?.isHeld === true;

export const runsSomewhere = ({ phase }: RoundVm): boolean => phase === 'running' || phase === 'elsewhere';

const isElsewhere = (vm: RoundVm): boolean => runsSomewhere(vm) || vm.phase === 'shut-down';

const homesWithIt = ({ homes, host, handed }: RoundVm): string[] =>
  homes.filter((home) => home !== host && !handed.has(home));

/**
 * The host that the VM belongs to. If nobody noted that, it is the one with the oldest definition: the others got
 * theirs when the VM was started there.
 */
export const homeOf = ({ belongsTo, homes }: Pick<RoundVm, 'belongsTo' | 'homes'>): string =>
  belongsTo ?? homes.at(-1) ?? '';

/** Homes whose disks are here and still have what should be on the disk of the host that runs the VM. */
export const homesToHandOver = (vm: RoundVm): string[] =>
  isElsewhere(vm) && vm.released !== true ? homesWithIt(vm) : [];

export const isHandedOver = (vm: RoundVm): boolean =>
  vm.phase === 'handed' || (isElsewhere(vm) && homesWithIt(vm).length === 0);
