import type { PauseReport } from '../../../contract/cluster/pause.ts';
import { pause } from '../../../util/time.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { askForReports } from '../pause/allHosts.ts';

const lookEveryMs = 1000;
const answerMs = 4000;
/** The last report of a host that does not answer counts this long. It is then taken to be off. */
const validMs = 10_000;

/**
 * The other hosts, as a host that shuts down sees them. Each is asked in a loop of its own, so that one that
 * is off delays no look at the others.
 */
export class Fellows {
  readonly #host: Host;
  readonly #end = new AbortController();
  /** `at`: by `clock.elapsed`. */
  readonly #last = new Map<string, { report: PauseReport; at: number }>();
  /** The hosts whose release does not know the call. */
  readonly #older = new Set<string>();

  private constructor(host: Host) {
    this.#host = host;
  }

  /** Resolves once the members have been asked, or all hosts if this one has no quorum. Call `stop` later. */
  static async watch(host: Host): Promise<Fellows> {
    const fellows = new Fellows(host);
    const self = await nodeNameOf(host);
    const others = ((await clusterHosts(host))?.hosts ?? []).filter((name) => name !== self);
    const state = await host.engine.state().catch(() => undefined);
    const isAbsent = (name: string): boolean =>
      state?.quorate === true && state.members.some((one) => one.name === name && !one.online);
    await Promise.all(others.filter((name) => !isAbsent(name)).map((name) => fellows.#ask(name)));
    for (const name of others) void fellows.#follow(name);
    return fellows;
  }

  stop(): void {
    this.#end.abort();
  }

  /** The hosts that answer, with their last reports. */
  get reports(): Map<string, PauseReport> {
    const now = this.#host.clock.elapsed();
    const recent = [...this.#last].filter(([, { at }]) => now - at < validMs);
    return new Map(recent.map(([name, { report }]) => [name, report]));
  }

  /** True if the release of that host knows no stop of the site. */
  isOlder(name: string): boolean {
    return this.#older.has(name);
  }

  /** True if no other host stays up. `members` may run VMs even if they cannot be called. */
  areAllLeaving(members: readonly string[]): boolean {
    const { reports } = this;
    return (
      this.#older.size === 0 &&
      members.every((name) => reports.has(name)) &&
      [...reports.values()].every(({ leaving }) => leaving !== undefined)
    );
  }

  async #follow(name: string): Promise<void> {
    const { signal } = this.#end;
    for (;;) {
      await pause(this.#host.clock, lookEveryMs, { signal });
      if (signal.aborted) return;
      await this.#ask(name);
    }
  }

  async #ask(name: string): Promise<void> {
    const { reports, silent } = await askForReports(this.#host, [name], answerMs);
    const report = reports.get(name);
    if (report !== undefined) this.#last.set(name, { report, at: this.#host.clock.elapsed() });
    if (silent.get(name)?.kind === 'unsupported') this.#older.add(name);
    else this.#older.delete(name);
  }
}
