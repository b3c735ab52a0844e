import type { FailoverRecord, HostDeath, StartAttempt } from '../../../../contract/cluster/failover.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import type { JournalEvent } from '../../../quorum-disk/journalEvents.ts';
import type { RoundVm } from './roundVm.ts';

/**
 * A VM can bring down its host: through a device passed through, a driver, nested virtualisation. If it were
 * restarted again and again, it would bring down one host after the other. So once two hosts have died just
 * after they began to start it, it stays down until an admin starts it.
 */
const atMost = 2;
/** Longest time from the start of the VM until the other hosts notice the loss. */
const suspectMs = 60_000;
/** Hosts that are lost within this time of each other had a common cause, such as power or a switch. */
const togetherMs = 10_000;
/** Older deaths no longer count: the VM gets another chance at the next failure, or when its host boots. */
const rememberedMs = 24 * 3600_000;

/** What earlier records say about the starts of one VM. */
export interface PastStarts {
  attempts: readonly StartAttempt[];
  deaths: readonly HostDeath[];
  ends: readonly number[];
  forgivenAt?: number;
}

/** By uuid, from the newest record with starts of that VM. `records`: newest first. */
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
 * Hosts that died just after they began to start this VM. `losses`: by host, for all hosts that are lost now.
 */
export function deathsOf(
  vm: Pick<RoundVm, 'attempts' | 'deaths' | 'forgivenAt'>,
  past: PastStarts | undefined,
  losses: ReadonlyMap<string, HostLoss>,
  now: number,
): HostDeath[] {
  const deaths = new Map<string, HostDeath>();
  const add = (death: HostDeath): void => void deaths.set(`${death.host} ${death.at}`, death);
  for (const death of [...(past?.deaths ?? []), ...(vm.deaths ?? [])]) add(death);
  for (const { host, startedAt, outcome } of [...(past?.attempts ?? []), ...vm.attempts]) {
    // A host that left cleanly, for a reboot or because its engine was stopped, was not fenced and did not die.
    const loss = losses.get(host);
    const at = loss?.state === 'fenced' ? lostAt(loss) : undefined;
    if (at === undefined || outcome === 'failed' || at < startedAt || at - startedAt > suspectMs) continue;
    const alone = [...losses].every(
      ([other, loss]) => other === host || Math.abs((lostAt(loss) ?? 0) - at) > togetherMs,
    );
    if (alone) add({ host, at: Math.floor(at) });
  }
  const since = Math.max(now - rememberedMs, vm.forgivenAt ?? 0, past?.forgivenAt ?? 0);
  return [...deaths.values()].filter(({ at }) => at > since);
}

/** A host that has booted since the loss only knows when the lost host was fenced. */
const lostAt = (loss: HostLoss | undefined): number | undefined => loss?.detectedAt ?? loss?.fencedAt;

/**
 * Journal entries for these deaths. The next owner needs them: once these hosts are back, it can no longer
 * find out that they died.
 */
export const diedOf = (uuid: string, deaths: readonly HostDeath[]): JournalEvent[] =>
  deaths.map(({ host, at }) => ({ what: 'host-died', uuid, host, diedAt: at }));

export const bringsHostsDown = ({ deaths = [] }: Pick<RoundVm, 'deaths'>): boolean => deaths.length >= atMost;
