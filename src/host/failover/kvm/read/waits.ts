import type { Finding } from '../../../../contract/finding.ts';
import { type Message, waitsMessage, withMissingVms } from '../../../cluster/notify/message.ts';
import type { NamedVm } from '../../../store/register/entry.ts';
import { raiseAlarm } from '../../shared/alarm.ts';
import type { FailoverWorld } from '../model/deps.ts';

/**
 * A problem is reported only after this time. What the cluster engine or a booting host will soon resolve by
 * itself is not worth waking an admin.
 */
const patienceMs = 15_000;

interface World extends Pick<FailoverWorld, 'clock' | 'engine' | 'log' | 'missingVms'> {
  notify(message: Message, named: readonly NamedVm[]): void;
}

/** One problem that VMs wait for. Times are monotonic. */
interface Wait {
  since: number;
  /** The UUIDs of the VMs that notifications of this problem have named. Undefined before the first one. */
  named?: Set<string>;
  /** Since when a VM has been missing that no notification has named. */
  newsSince?: number | undefined;
}

/**
 * Notifies the admins of what VMs wait for: once for each reason, and again if that reason keeps further VMs
 * down.
 */
export class WaitNotifier {
  readonly #world: World;
  readonly #patienceMs: number;
  readonly #known = new Map<string, Wait>();
  readonly #isOneWait: boolean;

  /**
   * `longerMs` is added to the time after which a problem is reported. With `isOneWait`, a problem that
   * follows another without a break counts as having begun with the earlier problem, unless the earlier
   * problem was already reported.
   */
  constructor(world: World, longerMs = 0, { isOneWait = false } = {}) {
    this.#world = world;
    this.#isOneWait = isOneWait;
    this.#patienceMs = patienceMs + longerMs;
  }

  /**
   * Call this regularly with all current problems. Only problems with the severity `error` are reported: they
   * keep the VMs of their host down, or the VMs of all hosts.
   */
  async reconcile(problems: readonly Finding[]): Promise<void> {
    const now = this.#world.clock.elapsed();
    const waiting = problems.filter(({ severity }) => severity === 'error');
    const keys = new Set(waiting.map(keyOf));
    const unreportedSince = [...this.#known.values()].flatMap(({ since, named }) =>
      named === undefined ? since : [],
    );
    const since = this.#isOneWait ? Math.min(now, ...unreportedSince) : now;
    for (const key of this.#known.keys()) if (!keys.has(key)) this.#known.delete(key);
    for (const finding of waiting) {
      const wait = this.#known.get(keyOf(finding)) ?? { since };
      this.#known.set(keyOf(finding), wait);
      if (now - wait.since >= this.#patienceMs) await this.#notify(finding, wait, now);
    }
  }

  async #notify({ id, title, cause, remedy, host }: Finding, wait: Wait, now: number): Promise<void> {
    // Without its engine, this host cannot tell whether any other host looks after VMs, so it names the
    // missing VMs of all hosts.
    const isOfAll = host === undefined || id === 'engine-not-running';
    const vms = (await this.#world.missingVms()).filter((vm) => isOfAll || vm.host === host);
    const missing = vms.map(({ uuid }) => uuid);
    const { named } = wait;
    // If the admins know of this problem already, they are notified again only once a VM that no notification
    // has named has been missing for `#patienceMs`.
    if (named !== undefined) {
      for (const uuid of named) if (!missing.includes(uuid)) named.delete(uuid);
      wait.newsSince = missing.length > named.size ? (wait.newsSince ?? now) : undefined;
      if (now - (wait.newsSince ?? now) < this.#patienceMs) return;
    }
    wait.named = new Set(missing);
    wait.newsSince = undefined;
    this.#world.notify(withMissingVms(waitsMessage(title, cause, remedy), vms), vms);
    // The alarm notes in the cluster that these VMs were reported, so that their return is reported too.
    if (host !== undefined)
      void raiseAlarm(
        this.#world,
        host,
        vms.filter((vm) => vm.host === host),
      );
  }
}

const keyOf = ({ id, host }: Finding): string => `${id} ${host}`;
