import type { FailoverRecord, HostDeath, StartAttempt } from '../../../../contract/cluster/failover.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import type { JournalEvent } from '../../../cluster/quorum-disk/journalEvents.ts';
import type { RoundVm } from './roundVm.ts';

/*
 * A VM can bring down its host, e.g. through a passed-through device, a driver or nested virtualisation.
 * Restarted again and again, the VM would bring down one host after the other. So each plan counts the VM's
 * *deaths*: the hosts that died just after they began to start it. This file decides which deaths count.
 */

/** After this many deaths, the VM stays down until an admin starts it. */
const deathsToStayDown = 2;
/** A host's death is blamed on a VM only if the other hosts notice it within this time of the VM's start. */
const suspectMs = 60_000;
/** Hosts that are lost within this time of each other had a common cause, such as power or a switch. */
const togetherMs = 10_000;
/**
 * Deaths older than this no longer count: the VM gets another chance at the next failure, or when its host
 * boots.
 */
const rememberedMs = 24 * 3600_000;

/** What earlier records say about the starts of one VM. */
export interface PastStarts {
  attempts: readonly StartAttempt[];
  deaths: readonly HostDeath[];
  /** When the VM crashed, in Unix milliseconds. */
  ends: readonly number[];
  /** When an admin last asked to try the VM again. Deaths and crashes before that do not count. */
  forgivenAt?: number;
}

/**
 * Returns the past starts of each VM by uuid, from the newest record that has starts or deaths for that VM.
 * `records` must be sorted newest first.
 */
export function pastStarts(records: readonly FailoverRecord[]): Map<string, PastStarts> {
  const past = new Map<string, PastStarts>();
  for (const { vms } of records) {
    for (const { uuid, attempts, deaths = [], ends = [], forgivenAt } of vms) {
      if (past.has(uuid) || attempts.length + deaths.length === 0) continue;
      past.set(uuid, { attempts, deaths, ends, ...(forgivenAt === undefined ? {} : { forgivenAt }) });
    }
  }
  return past;
}

/**
 * Returns the hosts that died just after they began to start this VM: the deaths that are already known, and
 * new ones from `losses`, which has all hosts that are lost now. Leaves out deaths that are too old, or from
 * before an admin asked to try the VM again. `now` is in Unix milliseconds.
 */
export function deathsOf(
  vm: Pick<RoundVm, 'attempts' | 'deaths' | 'forgivenAt'>,
  past: PastStarts | undefined,
  losses: ReadonlyMap<string, HostLoss>,
  now: number,
): HostDeath[] {
  const attempts = [...(past?.attempts ?? []), ...vm.attempts];
  const newDeaths = attempts
    .map((attempt) => deathAfter(attempt, losses))
    .filter((death) => death !== undefined);
  const all = [...(past?.deaths ?? []), ...(vm.deaths ?? []), ...newDeaths];
  const distinct = new Map(all.map((death) => [`${death.host} ${death.at}`, death]));
  const since = Math.max(now - rememberedMs, vm.forgivenAt ?? 0, past?.forgivenAt ?? 0);
  return [...distinct.values()].filter(({ at }) => at > since);
}

/** Returns the death of the host that made this start, if the start may have caused it. */
function deathAfter(
  { host, startedAt, outcome }: StartAttempt,
  losses: ReadonlyMap<string, HostLoss>,
): HostDeath | undefined {
  // A host that has reported a failed start has survived that start.
  if (outcome === 'failed') return undefined;
  const loss = losses.get(host);
  // A host that ran on with the VM was only cut off. Whatever ended it later was not that start.
  if (loss?.outlivedFencing === true) return undefined;
  // A host that left cleanly, for a reboot or because its engine was stopped, was not fenced and did not die.
  const at = loss?.state === 'fenced' ? lostAt(loss) : undefined;
  const diedSoonAfterStart = at !== undefined && at >= startedAt && at - startedAt <= suspectMs;
  if (!diedSoonAfterStart) return undefined;
  // Another host's loss without a time counts as long ago.
  const diedAlone = [...losses].every(
    ([other, otherLoss]) => other === host || Math.abs((lostAt(otherLoss) ?? 0) - at) > togetherMs,
  );
  return diedAlone ? { host, at: Math.floor(at) } : undefined;
}

/** When a host was lost. If this host has booted since then, it only knows the time of the fencing. */
const lostAt = (loss: HostLoss | undefined): number | undefined => loss?.detectedAt ?? loss?.fencedAt;

/**
 * Returns the journal entries for these deaths. The next owner needs the entries: once these hosts are back,
 * it can no longer find out that they died.
 */
export const diedOf = (uuid: string, deaths: readonly HostDeath[]): JournalEvent[] =>
  deaths.map(({ host, at }) => ({ what: 'host-died', uuid, host, diedAt: at }));

/** True if the VM has so many deaths that it must stay down. */
export const bringsHostsDown = ({ deaths = [] }: Pick<RoundVm, 'deaths'>): boolean =>
  deaths.length >= deathsToStayDown;
