import type { StopPart } from '../../../contract/host-api/vmwareSiteStop.ts';
import { pause } from '../../../util/time.ts';
import type { Host } from '../../host.ts';
import type { StopLog } from './vmwareStopLog.ts';

const lookEveryMs = 1000;
const answerMs = 4000;
/** A host that has not answered for this long is taken to be off, and the next one takes over. */
const validMs = 6000;

/** The other Linux hosts, as far as they take part in stopping the VMware hosts. */
export class Partners {
  /** Resolves once each has been asked. */
  readonly firstLook: Promise<void>;
  /** The hosts that are known to stop with the site. None of them becomes the keeper any more. */
  readonly stopping = new Set<string>();
  /** The UUIDs of their machines. */
  readonly machines = new Set<string>();
  readonly #host: Host;
  readonly #log: StopLog;
  /** `at` is by `clock.elapsed`. */
  readonly #last = new Map<string, { part: StopPart; at: number }>();

  constructor(host: Host, names: readonly string[], log: StopLog, signal: AbortSignal) {
    this.#host = host;
    this.#log = log;
    const follow = async (name: string): Promise<void> => {
      for (;;) {
        await pause(host.clock, lookEveryMs, { signal });
        if (signal.aborted) return;
        await this.#ask(name);
      }
    };
    const begin = (name: string): Promise<void> => this.#ask(name).then(() => void follow(name));
    this.firstLook = Promise.all(names.map(begin)).then(() => undefined);
  }

  /** Returns the parts of the hosts that answer, and whose names come before this one. */
  before(self: string): StopPart[] {
    const now = this.#host.clock.elapsed();
    return [...this.#last].flatMap(([name, { part, at }]) => (name < self && now - at < validMs ? part : []));
  }

  async #ask(name: string): Promise<void> {
    const { peers, clock } = this.#host;
    // The rest of the stop reports a host that does not answer.
    const answer = await peers
      .call(name, 'vmware.siteStop', {}, { timeoutMs: answerMs })
      .catch(() => undefined);
    if (answer?.machine !== undefined) this.machines.add(answer.machine);
    if (answer?.isStopping !== true) return;
    this.stopping.add(name);
    // Until it takes part, its record is that of an earlier stop.
    if (answer.part === undefined) return;
    this.#last.set(name, { part: answer.part, at: clock.elapsed() });
    if (answer.record !== undefined) await this.#log.add(answer.record);
  }
}
