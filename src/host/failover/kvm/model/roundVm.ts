import type { HostDeath, StartAttempt, Why } from '../../../../contract/cluster/failover.ts';
import type { WantedVm } from '../../../../contract/host-api/survey.ts';

/*
 * This file describes a VM as a round knows it, and has the small questions that the round asks about a VM.
 *
 * - A *home* is a host whose quorum disk has the VM. An interrupted handover leaves a VM with several.
 * - A *start* is one request to one host. A *try* is one pass through planning and starting, and may have
 *   starts on several hosts. A VM that a try leaves down usually gets another try later.
 * - A *crash* ends the VM while its host stays up. A *death* is the loss of a host that was starting the VM.
 */

/**
 * How far a VM of a failover has got. A round can end only when all its VMs are in a settled phase. The table
 * `next` in phase.ts lists the phases that may follow each phase.
 *
 * | phase | meaning | settled |
 * |---|---|---|
 * | `to-check` | it may be running or starting on `host`: a survey must find out | |
 * | `to-plan` | it runs nowhere and needs a host | |
 * | `planned` | it waits for its start on `host` | |
 * | `starting` | `host` was asked to start it | |
 * | `running` | this failover started it on `host` | yes |
 * | `elsewhere` | it was already running on `host` | yes |
 * | `shut-down` | it had run on `host`, and someone shut it down there | yes |
 * | `down` | it stays down: until its next try if `retry` is set | yes |
 * | `refused` | its definition is missing or not trusted | yes |
 * | `not-wanted` | it did not run before the failure, or has left the run record since | yes |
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

/** A lock on a disk that keeps a VM from starting. Times are monotonic. */
export interface DiskLock {
  /** False once a check no longer finds the lock held. The VM's start is then tried again. */
  isHeld: boolean;
  /** The locked file. Absent if QEMU did not name it. */
  path?: string;
  /** The dead host that left the lock behind, if that is known. */
  of?: string | undefined;
  /** When the host `of` died, or else when a start first met the lock. */
  since: number;
  /** How many seconds the storage keeps the locks of a silent host. Absent if the storage does not say. */
  leaseS?: number;
  /** When to check the lock next. */
  next: number;
}

/** The names of one or more hosts. The type guarantees a first host. */
export type Homes = [string, ...string[]];

/** Returns the hosts of both lists, each once, in the order in which they first appear. */
export function unionOf([first, ...others]: Homes, more: readonly string[]): Homes {
  return [first, ...new Set([...others, ...more].filter((home) => home !== first))];
}

/** A VM of a failover or rejoin, with everything that the round knows about it. */
export interface RoundVm {
  uuid: string;
  name: string;
  /** The hosts whose quorum disks have the VM. Its definition is taken from the disk of the first host. */
  homes: Homes;
  /** The host that the VM belongs to, where that may differ from the first of `homes`. Use `homeOf`. */
  belongsTo?: string;
  /**
   * What the VM needs, such as memory and processors. The figures come from the run record, or from the
   * definition if the record does not have the VM.
   */
  figures: WantedVm;
  /** The content of the VM's definition file. A VM without it is not started. */
  definition?: Buffer;
  /** The index of the VM's tier in the policy. Tiers start one after the other, beginning with 0. */
  tier: number;
  /** Changed only by `setPhase`. */
  readonly phase: Phase;
  /** The host on which the VM runs, may be running or is to start, depending on `phase`. */
  host?: string;
  /** The VM's place in its plan's sequence of starts. It decides between VMs of the same tier. */
  position?: number;
  /** The host and the position that the first plan gave the VM. */
  planned?: { host: string; position: number };
  /** The starts of the VM, oldest first. A start has no `outcome` while its result is open. */
  attempts: StartAttempt[];
  /** The hosts on which the VM is not started again in this try, and why. */
  excluded: { host: string; reason: string }[];
  /** Sentences that tell the admin what happened to the VM. */
  reasons: string[];
  /**
   * What keeps the VM down. It is valid only in the phases `down` and `refused`, and while the VM waits for a
   * lock.
   */
  why?: Why;
  /** Set from when a start meets a lock on the VM's disk until the VM runs. */
  lock?: DiskLock;
  /** When the VM was first known to run, in Unix milliseconds. */
  runningAt?: number;
  /** Since when the VM is known to run, in monotonic time. The wait of the next tier counts from then. */
  upSince?: number;
  /** The homes whose quorum disks no longer have anything of the VM, because it was handed over. */
  handed: Set<string>;
  /**
   * Set once the VM's quorum disk has moved to another host. That host continues with the VM, and nothing
   * more is done for it here.
   */
  released?: true;
  /**
   * The host on which the VM ran or was going to run, and no longer does. That host may still have the VM
   * defined.
   */
  lostFrom?: string;
  /** The hosts that had the VM defined when all hosts were last asked. */
  definedOn?: string[];
  /** Set if the VM is known to have run on `host`. Otherwise it may only have been about to start there. */
  hasRun?: true;
  /**
   * The target of a migration that had not finished. A process on that host may be the VM, or only the
   * receiving half of the migration.
   */
  migratingTo?: string;
  /**
   * The state of the search for a VM that may be running. `since` is when the search began. The VM must stay
   * unseen for `patientMs` before that proves anything. `next` is when to look for the VM again. Times are
   * monotonic.
   */
  check?: { since: number; patientMs: number; next?: number };
  /** True if the last plan had no host for the VM. The field is deleted when a plan finds a host. */
  noHost?: boolean;
  /** The host on which a start of the VM may still succeed. The VM stays down because of that. */
  mayComeUpOn?: string;
  /** The hosts that died just after they began to start the VM. */
  deaths?: HostDeath[];
  /**
   * When we noticed that the VM had stopped by itself, in Unix milliseconds. The field is deleted once that
   * crash is handled.
   */
  crashedAt?: number;
  /** The times at which the VM stopped by itself while its host was up, in Unix milliseconds. */
  ends?: number[];
  /** Set if the VM stays down until an admin asks to try it again. */
  heldBack?: true;
  /** When an admin last asked to try the VM again, in Unix milliseconds. Earlier failures do not count. */
  forgivenAt?: number;
  /** The host on which an admin wants the VM to start. */
  chosen?: string;
  /**
   * Since when the VM has been down, and when its next try is due, in monotonic time. Undefined if the VM
   * stays down for good.
   */
  retry?: { since: number; at: number };
}

const settledPhases: readonly Phase[] = [
  'running',
  'elsewhere',
  'shut-down',
  'down',
  'refused',
  'not-wanted',
  'handed',
];

export const isSettled = ({ phase }: RoundVm): boolean => settledPhases.includes(phase);

/** True if the VM has a host, and is about to start there or is starting. */
export const isToStart = ({ phase }: RoundVm): boolean => phase === 'planned' || phase === 'starting';

/**
 * True if a start of the VM timed out, or if its host no longer reports how the start ended. Later tiers do
 * not wait for such a VM. In the second case they wait again once the VM is known to run nowhere, for example
 * because its host died.
 */
export const hasHung = ({ attempts, phase }: RoundVm): boolean =>
  attempts.some(({ outcome }) => outcome === 'hung' || (outcome === 'unknown' && phase === 'to-check'));

/** True if the VM has a host, but cannot start until the storage releases a lock on its disk. */
export const waitsForLock = ({ phase, lock }: RoundVm): boolean =>
  phase === 'planned' && lock?.isHeld === true;

/** True if `host` is set, as it is for every VM that runs or is planned. */
export const hasHost = (vm: RoundVm): vm is RoundVm & { host: string } => vm.host !== undefined;

export const runsSomewhere = ({ phase }: RoundVm): boolean => phase === 'running' || phase === 'elsewhere';

/** True if a host has the VM now: it runs there, or was shut down there after it had run. */
const isOnHost = (vm: RoundVm): boolean => runsSomewhere(vm) || vm.phase === 'shut-down';

/** Returns the homes whose quorum disks still have the VM, apart from the host that has the VM now. */
const formerHomes = ({ homes, host, handed }: RoundVm): string[] =>
  homes.filter((home) => home !== host && !handed.has(home));

/**
 * Returns the host that the VM belongs to. If no disk says so, it is the last of `homes`, which has the
 * oldest definition: the other hosts got their definitions when the VM was started there.
 */
export const homeOf = ({ belongsTo, homes }: Pick<RoundVm, 'belongsTo' | 'homes'>): string =>
  belongsTo ?? homes.at(-1) ?? homes[0];

/**
 * Returns the homes from whose quorum disks this round must still hand the VM over to the host that has the
 * VM now. A released VM has none, because its disk is no longer mounted here.
 */
export const homesToHandOver = (vm: RoundVm): string[] =>
  isOnHost(vm) && vm.released !== true ? formerHomes(vm) : [];

/** True if the VM is on no quorum disk of the round but that of the host that has the VM now. */
export const isHandedOver = (vm: RoundVm): boolean =>
  vm.phase === 'handed' || (isOnHost(vm) && formerHomes(vm).length === 0);
