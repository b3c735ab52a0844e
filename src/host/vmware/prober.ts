import type { ProbeReport } from '../../contract/vmware/probe.ts';
import type { KnownVmwareHost } from '../../contract/vmware/vmwareSettings.ts';
import { minuteMs } from '../../util/units.ts';
import {
  type DueProbe,
  dueProbe,
  mergedProofs,
  type ProbedHost,
} from '../cluster/vmware-access/probe/schedule.ts';
import { changeHost } from '../cluster/vmware-access/settings.ts';
import type { Host } from '../host.ts';
import type { HostWatch } from './hostWatch.ts';

/** Probes the hosts that have not proved themselves with their present build and datastores, one at a time. */
export class Prober {
  readonly #host: Host;
  readonly #end = new AbortController();
  /** By `clock.elapsed`. */
  readonly #failedAt = new Map<string, number>();
  /** The last report of each host, which the settings may not show yet. */
  readonly #savedAt = new Map<string, number>();
  current: { name: string; ended: Promise<void> } | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  startDue(watches: readonly Pick<HostWatch, 'reached' | 'state' | 'live' | 'isAsked'>[]): void {
    // What the hosts share is not known before all have been asked.
    if (this.current !== undefined || watches.some(({ isAsked }) => !isAsked)) return;
    const { clock, log } = this.#host;
    const all = watches.flatMap(({ reached: { known }, state, live }) =>
      state === undefined ? [] : { known, state, isReady: live?.maintenance === false },
    );
    const mayTry = ({ name, probe }: KnownVmwareHost): boolean =>
      clock.elapsed() - (this.#failedAt.get(name) ?? -minuteMs) >= minuteMs &&
      (this.#savedAt.get(name) ?? probe?.at) === probe?.at;
    for (const probed of all.filter(({ isReady, known }) => isReady && mayTry(known))) {
      const due = dueProbe(probed, all, clock.now());
      if (due === undefined) continue;
      const { name } = probed.known;
      const ended = this.#probe(probed, all, due)
        .catch((error: unknown) => {
          this.#failedAt.set(name, clock.elapsed());
          log.warn({ error, host: name }, 'cannot probe a VMware host; retrying');
        })
        .finally(() => (this.current = undefined));
      this.current = { name, ended };
      return;
    }
  }

  forget(name: string): void {
    this.#savedAt.delete(name);
  }

  /** Its worker cleans up by itself. */
  stop(): void {
    this.#end.abort();
  }

  async #probe(probed: ProbedHost, all: readonly ProbedHost[], { isFull, pairs }: DueProbe): Promise<void> {
    const { name, probe: before } = probed.known;
    const run = (second: DueProbe['pairs'][number] | undefined, locksOnly: boolean): Promise<ProbeReport> =>
      this.#host.backupWork.do(
        'probe-vmware',
        { host: name, second, locksOnly },
        { signal: this.#end.signal },
      );
    const first = await run(pairs[0], !isFull);
    const fresh = first.locks ?? [];
    for (const pair of pairs.slice(1)) fresh.push(...((await run(pair, true)).locks ?? []));
    const report = isFull ? first : (before ?? first);
    const probe = { ...report, at: this.#host.clock.now(), locks: mergedProofs(probed, all, fresh) };
    await changeHost(this.#host, name, isFull ? { probe, probeWanted: undefined } : { probe });
    this.#savedAt.set(name, probe.at);
  }
}
