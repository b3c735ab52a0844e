import { hasPassed, offers } from '../../contract/vmware/probe.ts';
import type { KnownVmwareHost } from '../../contract/vmware/vmwareSettings.ts';
import type { VmwareState } from '../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../util/units.ts';
import type { Host } from '../host.ts';
import { usableDatastores } from './hosts/ownThings.ts';
import type { ProbeOptions } from './hosts/probe/probe.ts';
import { changeHost } from './hosts/settings.ts';

interface Candidate {
  known: KnownVmwareHost;
  state: VmwareState;
}

/** After a probe that leaves the host without backups: the cause may have passed. */
const againMs = 30 * minuteMs;

function secondFor({ known, state }: Candidate, all: readonly Candidate[]): ProbeOptions['second'] {
  for (const { id } of usableDatastores(state)) {
    const other = all.find(
      (each) =>
        each.known.name !== known.name &&
        each.state.datastores.some((one) => one.id === id && one.accessible),
    );
    if (other !== undefined) return { host: other.known.name, datastore: id };
  }
  return undefined;
}

function isDue(candidate: Candidate, all: readonly Candidate[], now: number): boolean {
  const { probe, probeWanted } = candidate.known;
  if (probe === undefined || probeWanted === true || probe.build !== candidate.state.build) return true;
  if (!offers(probe, 'backup')) return Math.abs(now - probe.at) >= againMs;
  const wasAlone =
    hasPassed(probe, 'start') &&
    probe.steps.some(({ step, result }) => step === 'lock' && result === 'skipped');
  return wasAlone && secondFor(candidate, all) !== undefined;
}

/** Probes the hosts that have not proved themselves with their present build, one at a time. */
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

  /** `answering`: the hosts that answer now. */
  look(answering: readonly Candidate[]): void {
    if (this.current !== undefined) return;
    const { clock, log } = this.#host;
    const all = answering.filter(({ state }) => !state.maintenance);
    const mayTry = ({ name, probe }: KnownVmwareHost): boolean =>
      clock.elapsed() - (this.#failedAt.get(name) ?? -minuteMs) >= minuteMs &&
      (this.#savedAt.get(name) ?? probe?.at) === probe?.at;
    const due = all.find((each) => mayTry(each.known) && isDue(each, all, clock.now()));
    if (due === undefined) return;
    const { name } = due.known;
    const ended = this.#probe(name, secondFor(due, all))
      .catch((error: unknown) => {
        this.#failedAt.set(name, clock.elapsed());
        log.warn({ error, host: name }, 'cannot probe a VMware host; retrying');
      })
      .finally(() => (this.current = undefined));
    this.current = { name, ended };
  }

  forget(name: string): void {
    this.#savedAt.delete(name);
  }

  /** Its worker cleans up by itself. */
  stop(): void {
    this.#end.abort();
  }

  async #probe(name: string, second: ProbeOptions['second']): Promise<void> {
    const probe = await this.#host.backupWork.do(
      'probe-vmware',
      { host: name, second },
      { signal: this.#end.signal },
    );
    await changeHost(this.#host, name, { probe, probeWanted: undefined });
    this.#savedAt.set(name, probe.at);
  }
}
