import type { Finding } from '../../../../contract/finding.ts';
import { waitsMessage } from '../../../notify/message.ts';
import { raiseAlarm } from '../../../recovery/alarm.ts';
import type { FailoverWorld } from '../model/deps.ts';

/** What the cluster engine or a booting host will soon resolve by itself is not worth waking an admin. */
const patienceMs = 15_000;

/** Notifies the admins, once for each reason, of what VMs wait for. */
export class WaitNotifier {
  readonly #world: Pick<FailoverWorld, 'clock' | 'engine' | 'log' | 'notify'>;
  readonly #patienceMs: number;
  readonly #known = new Map<string, { since: number; told: boolean }>();
  readonly #isOneWait: boolean;

  /** `isOneWait`: a problem that follows another one without a break is as old as that, unless that was reported. */
  constructor(
    world: Pick<FailoverWorld, 'clock' | 'engine' | 'log' | 'notify'>,
    longerMs = 0,
    { isOneWait = false } = {},
  ) {
    this.#world = world;
    this.#isOneWait = isOneWait;
    this.#patienceMs = patienceMs + longerMs;
  }

  /** Takes all current problems. Those with severity `error` keep VMs down. */
  look(problems: readonly Finding[]): void {
    const now = this.#world.clock.elapsed();
    const waiting = problems.filter(({ severity }) => severity === 'error');
    const keys = new Set(waiting.map(keyOf));
    const untold = [...this.#known.values()].flatMap(({ since, told }) => (told ? [] : since));
    const since = this.#isOneWait ? Math.min(now, ...untold) : now;
    for (const key of this.#known.keys()) if (!keys.has(key)) this.#known.delete(key);
    for (const finding of waiting) {
      const known = this.#known.get(keyOf(finding)) ?? { since, told: false };
      this.#known.set(keyOf(finding), known);
      if (known.told || now - known.since < this.#patienceMs) continue;
      known.told = true;
      this.#world.notify(waitsMessage(finding.title, finding.cause, finding.remedy));
      if (finding.host !== undefined) void raiseAlarm(this.#world, finding.host);
    }
  }
}

const keyOf = ({ id, host }: Finding): string => `${id} ${host}`;
