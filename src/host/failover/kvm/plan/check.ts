import type { Announced } from '../../../../contract/host-api/survey.ts';
import type { Surveyed } from '../../../cluster/survey/survey.ts';
import type { RoundVm } from '../model/roundVm.ts';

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
 * announced the same VM, both withdraw. The one that `isBefore` the other checks again sooner, and so gets
 * the VM.
 */
const afterOthersMs = { first: 1000, second: 5000 };

/** A rejoin or a failover, as it appears in the surveys. */
export interface Owner {
  host: string;
  job: keyof Announced;
}

/**
 * Decides from a survey whether the VM runs somewhere, may run somewhere, or is free to be started. It
 * changes nothing; `apply` acts on the result. `empty` has the hosts that are confirmed to run nothing, `now`
 * is monotonic time, and `self` is the owner that asks.
 *
 * | the survey | the host on which the VM may run | result |
 * |---|---|---|
 * | finds the VM | | `runs` |
 * | finds it paused | its start there was given up, and it could not be stopped | `uncertain` |
 * | finds only its process | it was migrating there, and libvirt does not answer | `uncertain` |
 * | finds it starting | this failover asked for that start | `coming-up`: the host is asked again |
 * | does not find it | another owner has announced it | `announced` |
 * | does not find it | another owner asked a host to start it, and that host does not answer | `uncertain` |
 * | does not find it | there is none | `free` |
 * | does not find it | is confirmed to run nothing (`runsNothing`) | `free` |
 * | does not find it | answered, and has not announced yet which of its own VMs it starts | `uncertain`: the VM may be one of these |
 * | does not find it | answered that the VM was shut down, after it had run there | `shut-down` |
 * | does not find it | answered, but libvirt hangs there | `uncertain`: libvirt may still carry out a start |
 * | does not find it | answered, and enough time has passed | `free` |
 * | does not find it | answered soon after it was asked to start the VM | `uncertain`: the start may be about to begin |
 * | does not find it | did not answer | `uncertain` |
 */
export function check(
  vm: RoundVm,
  { surveys, silent }: Surveyed,
  empty: ReadonlySet<string>,
  now: number,
  self: Owner,
): Verdict {
  // Several hosts may show the VM, so the clearest sighting comes first. The least clear is `mayBeHalf`: a
  // process on the target of a migration, where libvirt cannot say whether the migration has finished.
  // A survey has no `defined` if libvirt does not answer on that host.
  const found = surveys
    .flatMap(({ host, running, defined }) =>
      running
        .filter(({ uuid }) => uuid === vm.uuid)
        .map((one) => ({ host, one, mayBeHalf: defined === undefined && vm.migratingTo === host })),
    )
    .sort(
      (a, b) => Number(a.mayBeHalf) - Number(b.mayBeHalf) || Number(a.one.starting) - Number(b.one.starting),
    );
  const [best] = found;
  if (best?.mayBeHalf === true) {
    const reason = `It is not known whether its migration to ${best.host} has finished: libvirt does not answer there.`;
    return { kind: 'uncertain', host: best.host, reason };
  }
  if (best !== undefined) {
    const lastStartThere = vm.attempts.findLast(({ host }) => host === best.host);
    if (best.one.paused === true && lastStartThere?.outcome === 'hung') {
      return {
        kind: 'uncertain',
        host: best.host,
        reason: `Its start on ${best.host} hangs, and it cannot be stopped there.`,
        // More checks would not help, so the VM is left down at once.
        patientMs: 0,
      };
    }
    // The owner that started it there may have died before it journaled the result.
    const comesUp = best.one.starting && lastStartThere?.outcome !== 'running';
    const ours = vm.attempts.some(({ host, outcome }) => host === best.host && outcome !== 'failed');
    // If a living home reports the VM as active, the round has no definition of it, and so cannot ask for its
    // start again.
    const canAskAgain = vm.phase === 'to-check' && ours && vm.definition !== undefined;
    return comesUp && canAskAgain
      ? { kind: 'coming-up', host: best.host }
      : { kind: 'runs', host: best.host, ours };
  }
  const other = otherOwner(vm.uuid, surveys, self);
  if (other !== undefined) {
    const next = isBefore(self, other) ? afterOthersMs.first : afterOthersMs.second;
    return { kind: 'announced', host: other.host, reason: `${other.host} is about to start it.`, next };
  }
  // Owners report the starts whose results they have not learned. Such a start matters if its host neither
  // answers nor is confirmed to run nothing.
  const doubt = surveys
    .flatMap(({ inDoubt = [] }) => inDoubt)
    .find(
      ({ uuid, host }) => uuid === vm.uuid && !empty.has(host) && !surveys.some((one) => one.host === host),
    );
  if (doubt !== undefined && vm.phase !== 'to-check') {
    const reason = `Another failover asked ${doubt.host} to start it, and ${doubt.host} does not answer.`;
    return { kind: 'uncertain', host: doubt.host, reason };
  }
  // Only a VM in `to-check` has a host on which it may run. The rest of this function rules that host out.
  const { host } = vm;
  if (vm.phase !== 'to-check' || host === undefined) return { kind: 'free', reason: 'It runs nowhere.' };
  if (empty.has(host)) return { kind: 'free', reason: `${host} is down.` };
  const answer = surveys.find((one) => one.host === host);
  const since = vm.check?.since ?? now;
  const isYetToAnnounce = answer?.rejoining === true && answer.announced?.rejoin === undefined;
  if (isYetToAnnounce && now - since < rejoinMs) {
    return { kind: 'uncertain', host, reason: `${host} is about to start its own VMs.`, patientMs: rejoinMs };
  }
  if (vm.hasRun === true && answer?.shutDown?.includes(vm.uuid) === true) return { kind: 'shut-down', host };
  const libvirtHangs = answer !== undefined && answer.defined === undefined;
  if (libvirtHangs && vm.hasRun !== true)
    return { kind: 'uncertain', host, reason: `Its start may yet begin on ${host}, where libvirt hangs.` };
  if (answer !== undefined) {
    // A request to start the VM may still be on its way, so the VM must stay unseen for `check.patientMs`.
    const waited = now - since >= (vm.check?.patientMs ?? 0);
    return waited
      ? { kind: 'free', reason: `It does not run on ${host}.` }
      : { kind: 'uncertain', host, reason: `Its start may yet begin on ${host}.` };
  }
  const why = silent.find((one) => one.host === host)?.unavailable ?? 'it is silent and was not fenced';
  return {
    kind: 'uncertain',
    host,
    reason: `It may be running on ${host}, which cannot be checked: ${why}.`,
  };
}

/** Returns a rejoin or failover other than `self` that has announced the VM. */
function otherOwner(uuid: string, surveys: Surveyed['surveys'], self: Owner): Owner | undefined {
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

/** Hosts that are not members, and on which VMs of the round run, may start or are planned. */
export const hostsInDoubt = (vms: readonly RoundVm[], members: ReadonlySet<string>): string[] => [
  ...new Set(
    vms
      // A VM that is down has `mayComeUpOn` if a start may still succeed on that host.
      .map(({ phase, host, mayComeUpOn }) =>
        ['to-check', 'planned', 'running', 'elsewhere'].includes(phase) ? host : mayComeUpOn,
      )
      .filter((host) => host !== undefined)
      .filter((host) => !members.has(host)),
  ),
];
