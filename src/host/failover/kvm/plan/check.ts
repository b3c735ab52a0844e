import type { Announced, HostSurvey, VmInDoubt } from '../../../../contract/host-api/survey.ts';
import type { Surveyed } from '../../../cluster/survey/survey.ts';
import type { RoundVm } from '../model/roundVm.ts';

/*
 * This file decides what a survey proves about one VM of a round: whether the VM runs, may run, or is free
 * to be started. A wrong `free` would start the VM twice. Nothing is changed here: apply.ts calls `check` and
 * acts on the verdict.
 *
 * An owner *announces* the VMs that it is about to start, and the surveys of its host show them.
 */

/** What a survey shows about a VM of the round. */
export type Verdict =
  /** The VM runs on `host`. `ours` is true if an owner of this failover started it there. */
  | { kind: 'runs'; host: string; ours: boolean }
  /** The VM is starting on `host`. Asking that host to start it again returns the result of that start. */
  | { kind: 'coming-up'; host: string }
  /** The VM ran on `host`, and its user or an admin has shut it down there. */
  | { kind: 'shut-down'; host: string }
  /**
   * Another rejoin or failover, whose owner is `host`, is about to start the VM. Check again in `next`
   * milliseconds.
   */
  | { kind: 'announced'; host: string; reason: string; next: number }
  /** The VM runs nowhere. `reason` says why the host on which it may have run is ruled out. */
  | { kind: 'free'; reason: string }
  /**
   * It is not known whether the VM runs on `host`. `patientMs` is how long to keep checking before the VM is
   * left down for now. If it is undefined, the checks last as long as a start may take.
   */
  | { kind: 'uncertain'; host: string; reason: string; patientMs?: number };

/**
 * How long a VM waits for a rejoining host to announce which of its own VMs it starts. After this time, the
 * VM counts as not one of them. The limit ends a deadlock of two hosts that wait for each other.
 */
const rejoinMs = 3 * 60_000;

/**
 * How long to wait before a VM that another owner has announced is checked again. If two owners have
 * announced the same VM, both withdraw. The owner that wins the tie (`isBefore`) checks again sooner, and so
 * gets the VM.
 */
const afterOthersMs = { first: 1000, second: 5000 };

/** A rejoin or a failover, as it appears in the surveys: its host, and which of the two it is. */
export interface Owner {
  host: string;
  job: keyof Announced;
}

/**
 * Decides from a survey whether the VM runs somewhere, may run somewhere, or is free to be started. The
 * first of these questions that has an answer decides:
 *
 * 1. Does a host show the VM?
 * 2. Has another owner announced the VM?
 * 3. May the VM still run on the host where this round has last had it? Only a VM in the phase `to-check` has
 *    such a host.
 * 4. Has another owner asked a host to start the VM, and is that host silent?
 *
 * `emptyHosts` are confirmed to run nothing, `now` is monotonic time, and `self` is the owner that asks.
 */
export function check(
  vm: RoundVm,
  surveyed: Surveyed,
  emptyHosts: ReadonlySet<string>,
  now: number,
  self: Owner,
): Verdict {
  const { surveys } = surveyed;
  const best = clearestSighting(vm, surveys);
  if (best !== undefined) return judgeSighting(vm, best);

  const other = otherOwner(vm.uuid, surveys, self);
  if (other !== undefined) {
    const next = isBefore(self, other) ? afterOthersMs.first : afterOthersMs.second;
    return { kind: 'announced', host: other.host, reason: `${other.host} is about to start it.`, next };
  }

  const onLastHost = judgeLastHost(vm, surveyed, emptyHosts, now);
  if (onLastHost.kind !== 'free') return onLastHost;

  const doubt = startInDoubt(vm.uuid, surveys, emptyHosts);
  if (doubt !== undefined) {
    const reason = `Another failover asked ${doubt.host} to start it, and ${doubt.host} does not answer.`;
    return { kind: 'uncertain', host: doubt.host, reason };
  }
  return onLastHost;
}

/** Judges a VM that no host shows, by what is known of the host on which this round looks for it. */
function judgeLastHost(
  vm: RoundVm,
  surveyed: Surveyed,
  emptyHosts: ReadonlySet<string>,
  now: number,
): Verdict {
  const { host } = vm;
  if (vm.phase !== 'to-check' || host === undefined) return { kind: 'free', reason: 'It runs nowhere.' };
  if (emptyHosts.has(host)) return { kind: 'free', reason: `${host} is down.` };
  const answer = surveyed.surveys.find((one) => one.host === host);
  return answer === undefined ? judgeSilentHost(host, surveyed) : judgeAnswerWithoutVm(vm, answer, now);
}

/** A host that shows the VM in its survey. */
interface Sighting {
  host: string;
  /** What the host reports about the VM. */
  reported: HostSurvey['running'][number];
  /**
   * True if the host is the target of the VM's migration, and libvirt does not answer there. The process
   * that the host shows may then be only the receiving half of the migration.
   */
  mayBeReceiver: boolean;
}

/**
 * Returns the clearest sighting of the VM, or undefined if no host shows it. A VM that runs is clearer than
 * a VM that is starting, and both are clearer than a process that may only be receiving a migration.
 */
function clearestSighting(vm: RoundVm, surveys: readonly HostSurvey[]): Sighting | undefined {
  const sightings = surveys.flatMap((answer) => {
    const { host, running } = answer;
    const mayBeReceiver = libvirtHangs(answer) && vm.migratingTo === host;
    return running
      .filter(({ uuid }) => uuid === vm.uuid)
      .map((reported) => ({ host, reported, mayBeReceiver }));
  });
  sightings.sort(
    (a, b) =>
      Number(a.mayBeReceiver) - Number(b.mayBeReceiver) ||
      Number(a.reported.starting) - Number(b.reported.starting),
  );
  return sightings[0];
}

/** A survey lacks the list of defined VMs if libvirt does not answer on its host. */
const libvirtHangs = ({ defined }: HostSurvey): boolean => defined === undefined;

/** Judges a VM that a host shows. Such a VM is never free. */
function judgeSighting(vm: RoundVm, { host, reported, mayBeReceiver }: Sighting): Verdict {
  if (mayBeReceiver) {
    const reason = `It is not known whether its migration to ${host} has finished: libvirt does not answer there.`;
    return { kind: 'uncertain', host, reason };
  }
  const lastStartThere = vm.attempts.findLast((attempt) => attempt.host === host);
  if (reported.paused === true && lastStartThere?.outcome === 'hung') {
    const reason = `Its start on ${host} hangs, and it cannot be stopped there.`;
    // More checks would not help, so the VM is left down at once.
    return { kind: 'uncertain', host, reason, patientMs: 0 };
  }
  // The owner that asked for the start may have died before it journaled the result.
  const isComingUp = reported.starting && lastStartThere?.outcome !== 'running';
  const ours = vm.attempts.some((attempt) => attempt.host === host && attempt.outcome !== 'failed');
  // Asking again needs the definition. The round has none of a VM that a living home reports as active.
  const canAskAgain = vm.phase === 'to-check' && ours && vm.definition !== undefined;
  return isComingUp && canAskAgain ? { kind: 'coming-up', host } : { kind: 'runs', host, ours };
}

/** Returns a rejoin or failover other than `self` that has announced the VM. */
function otherOwner(uuid: string, surveys: readonly HostSurvey[], self: Owner): Owner | undefined {
  const owners = surveys.flatMap(({ host, announced = {} }): Owner[] =>
    (['rejoin', 'failover'] as const)
      .filter((job) => announced[job]?.includes(uuid) === true)
      .map((job) => ({ host, job })),
  );
  return owners.find(({ host, job }) => host !== self.host || job !== self.job);
}

/** Breaks the tie between two owners. Any rule will do, as long as both owners get the same result. */
const isBefore = (one: Owner, other: Owner): boolean =>
  one.host === other.host ? one.job === 'rejoin' : one.host < other.host;

/**
 * Returns a start of the VM that may have succeeded unseen. Owners report the starts whose results they have
 * not learned. Such a start matters if its host neither answers nor is confirmed to run nothing.
 */
function startInDoubt(
  uuid: string,
  surveys: readonly HostSurvey[],
  emptyHosts: ReadonlySet<string>,
): VmInDoubt | undefined {
  const hasAnswered = (host: string): boolean => surveys.some((one) => one.host === host);
  return surveys
    .flatMap(({ inDoubt = [] }) => inDoubt)
    .find((start) => start.uuid === uuid && !emptyHosts.has(start.host) && !hasAnswered(start.host));
}

/** Judges a VM that may run on a host that neither answers nor is confirmed to run nothing. */
function judgeSilentHost(host: string, { silent }: Surveyed): Verdict {
  const why = silent.find((one) => one.host === host)?.unavailable ?? 'it is silent and was not fenced';
  return {
    kind: 'uncertain',
    host,
    reason: `It may be running on ${host}, which cannot be checked: ${why}.`,
  };
}

/**
 * Judges a VM by the answer of the host on which it may run. The answer does not show the VM, but the VM may
 * still be about to start there.
 */
function judgeAnswerWithoutVm(vm: RoundVm, answer: HostSurvey, now: number): Verdict {
  const { host } = answer;
  const searchedMs = now - (vm.check?.since ?? now);
  // The VM may be among those that a rejoining host starts by itself.
  const isYetToAnnounce = answer.rejoining === true && answer.announced?.rejoin === undefined;
  if (isYetToAnnounce && searchedMs < rejoinMs) {
    return { kind: 'uncertain', host, reason: `${host} is about to start its own VMs.`, patientMs: rejoinMs };
  }
  const hasRunThere = vm.hasRun === true;
  if (hasRunThere && answer.shutDown?.includes(vm.uuid) === true) return { kind: 'shut-down', host };
  if (!hasRunThere && libvirtHangs(answer))
    return { kind: 'uncertain', host, reason: `Its start may yet begin on ${host}, where libvirt hangs.` };
  // A request to start the VM may still be on its way, so the VM must stay unseen for `check.patientMs`.
  return searchedMs >= (vm.check?.patientMs ?? 0)
    ? { kind: 'free', reason: `It does not run on ${host}.` }
    : { kind: 'uncertain', host, reason: `Its start may yet begin on ${host}.` };
}

/** Returns the hosts that are not members, and on which VMs of the round run, may start or are planned. */
export function hostsInDoubt(vms: readonly RoundVm[], members: ReadonlySet<string>): string[] {
  const hosts = vms.map(possibleHostOf).filter((host) => host !== undefined);
  return [...new Set(hosts.filter((host) => !members.has(host)))];
}

/** A VM that is down has `mayComeUpOn` if a start may still succeed on that host. */
const possibleHostOf = ({ phase, host, mayComeUpOn }: RoundVm): string | undefined =>
  ['to-check', 'planned', 'running', 'elsewhere'].includes(phase) ? host : mayComeUpOn;
