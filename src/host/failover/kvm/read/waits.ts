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

/** One problem that VMs wait for. It is forgotten as soon as the problem ends. Times are monotonic. */
interface Wait {
  /** When the wait began. */
  since: number;
  /** The UUIDs of the VMs that notifications of this problem have named. Undefined before the first one. */
  named?: Set<string>;
  /** Since when a VM that is not in `named` has been missing. Undefined while there is no such VM. */
  unnamedSince?: number | undefined;
}

/**
 * Notifies the admins of what VMs wait for: once for each reason, and again if that reason keeps further VMs
 * down. A failover, a rejoin or the agent calls `reconcile` in its loop, with the problems that it has then.
 */
export class WaitNotifier {
  readonly #world: World;
  readonly #patienceMs: number;
  readonly #waits = new Map<string, Wait>();
  readonly #isOneWait: boolean;

  /**
   * `longerMs` is added to the time after which a problem is reported.
   *
   * One problem often turns into another while the VMs stay down. With `isOneWait`, the new problem takes
   * over the waiting time of a problem that was not reported yet, so that the change does not delay the
   * notification.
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
    const errors = problems.filter(({ severity }) => severity === 'error');
    const newWaitsSince = this.#isOneWait ? this.#oldestUnreportedSince(now) : now;
    const keys = new Set(errors.map(keyOf));
    for (const key of this.#waits.keys()) if (!keys.has(key)) this.#waits.delete(key);
    for (const finding of errors) {
      const wait = this.#waits.get(keyOf(finding)) ?? { since: newWaitsSince };
      this.#waits.set(keyOf(finding), wait);
      if (now - wait.since >= this.#patienceMs) await this.#notifyIfNews(finding, wait, now);
    }
  }

  /** Returns when the oldest wait without a notification began, or `now` if there is no such wait. */
  #oldestUnreportedSince(now: number): number {
    const unreported = [...this.#waits.values()].filter(({ named }) => named === undefined);
    return Math.min(now, ...unreported.map(({ since }) => since));
  }

  async #notifyIfNews({ id, title, cause, remedy, host }: Finding, wait: Wait, now: number): Promise<void> {
    // If its engine does not run, this host cannot tell whether any other host looks after VMs. So it names
    // the missing VMs of all hosts.
    const affectsAllHosts = host === undefined || id === 'engine-not-running';
    const vms = (await this.#world.missingVms()).filter((vm) => affectsAllHosts || vm.host === host);
    const missing = vms.map(({ uuid }) => uuid);
    trackUnnamedVms(wait, missing, now);
    const isFirstNotification = wait.named === undefined;
    const areFurtherVmsDown = wait.unnamedSince !== undefined && now - wait.unnamedSince >= this.#patienceMs;
    if (!isFirstNotification && !areFurtherVmsDown) return;
    wait.named = new Set(missing);
    wait.unnamedSince = undefined;
    this.#world.notify(withMissingVms(waitsMessage(title, cause, remedy), vms), vms);
    if (host === undefined) return;
    // The alarm notes in the cluster that these VMs were reported, so that their return is reported too.
    const vmsOfHost = vms.filter((vm) => vm.host === host);
    void raiseAlarm(this.#world, host, vmsOfHost);
  }
}

/** Updates `named` and `unnamedSince` of a wait that was notified. `missing` has the VMs missing now. */
function trackUnnamedVms(wait: Wait, missing: readonly string[], now: number): void {
  const { named } = wait;
  if (named === undefined) return;
  // A VM that has come back is named again if it goes missing once more.
  for (const uuid of named) if (!missing.includes(uuid)) named.delete(uuid);
  const isUnnamedMissing = missing.length > named.size;
  if (isUnnamedMissing) wait.unnamedSince ??= now;
  else wait.unnamedSince = undefined;
}

const keyOf = ({ id, host }: Finding): string => `${id} ${host}`;
