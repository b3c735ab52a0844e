import { type Finding, severityRank } from '../../contract/finding.ts';
import { minuteMs } from '../../util/units.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { alarmedHosts, endAlarm, raiseAlarm } from '../failover/shared/alarm.ts';
import type { Host } from '../host.ts';
import type { HostWatch } from './hostWatch.ts';

type Ids = ReadonlySet<Finding['id']>;

/** The admin has chosen these, or the failover notifies of them. */
const neverNotified: Ids = new Set([
  'vmware-version',
  'vmware-keeper-alone',
  'vmware-stop-planned',
  'vmware-vms-down',
]);

/** VMs are down while these last, or may be. */
const outages: Ids = new Set([
  'vmware-vms-down',
  'vmware-vms-unseen',
  'vmware-waits-for-site',
  'vmware-storage-lost',
  'vmware-vm-asks',
]);

/** Each time is news, and so is each change of what it says. */
const isUrgent = ({ id }: Finding): boolean => outages.has(id) || id === 'vmware-vm-twice';
const isSilence = ({ id }: Finding): boolean => id === 'vmware-host-silent';

const keyOf = (problem: Finding): string =>
  `${problem.id} ${problem.severity} ${problem.host} ${isUrgent(problem) ? problem.title : problem.subject}`;

/** Notifies of the keeper's problems, and keeps the alarms of the VMware hosts, which stop the ping. */
export class ProblemNotifier {
  readonly #host: Host;
  /** Do not notify again before this time, by `clock.elapsed`. Infinity: until the problem is gone. */
  readonly #mutedUntil = new Map<string, number>();

  constructor(host: Host) {
    this.#host = host;
  }

  async reconcile(problems: readonly Finding[], watches: readonly HostWatch[]): Promise<void> {
    this.#notify(problems.filter(({ id }) => !neverNotified.has(id)));
    const alarmed = await alarmedHosts(this.#host);
    for (const { reached, state, live } of watches) {
      const { name, stopped } = reached.known;
      const mayBeOff = stopped !== undefined || state?.maintenance === true;
      const isDue = problems.some(
        (problem) => problem.host === name && (outages.has(problem.id) || (isSilence(problem) && !mayBeOff)),
      );
      if (isDue && !alarmed.has(name)) await raiseAlarm(this.#host, name);
      // A new keeper takes a while to call a host silent.
      if (!isDue && alarmed.has(name) && (live !== undefined || mayBeOff)) await endAlarm(this.#host, name);
    }
  }

  #notify(problems: readonly Finding[]): void {
    const now = this.#host.clock.elapsed();
    const muted = this.#mutedUntil;
    const present = new Set(problems.map(keyOf));
    for (const [key, until] of muted)
      if (until === Number.POSITIVE_INFINITY ? !present.has(key) : now > until) muted.delete(key);
    const [first, ...more] = problems
      .filter((problem) => !muted.has(keyOf(problem)))
      .sort(
        (a, b) =>
          Number(isUrgent(b)) - Number(isUrgent(a)) || severityRank[a.severity] - severityRank[b.severity],
      );
    for (const problem of problems)
      muted.set(
        keyOf(problem),
        isUrgent(problem) || isSilence(problem) ? Number.POSITIVE_INFINITY : now + 60 * minuteMs,
      );
    if (first === undefined) return;
    const lines = [first.cause, first.remedy, ...more.slice(0, 30).map(({ title }) => title)];
    notifyInBackground(this.#host, {
      kind: 'vmware',
      title: first.title,
      lines: lines.filter((line) => line !== undefined),
    });
  }
}
