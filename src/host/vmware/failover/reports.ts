import { type FailoverRecord, nextStamp, summaryOf } from '../../../contract/cluster/failover.ts';
import type { Plan } from '../../../contract/cluster/plan.ts';
import { firstOf } from '../../../util/words.ts';
import { getRecord, storeRecord } from '../../cluster/history/store.ts';
import { begunMessage, type Message, runAgainMessage } from '../../cluster/notify/message.ts';
import { notify } from '../../cluster/notify/send.ts';
import { RecordSender } from '../../failover/shared/recordSender.ts';
import { outcomeMessage } from '../../failover/shared/report.ts';
import type { Host } from '../../host.ts';
import type { Observation } from './observation.ts';
import { entryOf, type FailoverState, type Incident } from './state.ts';

interface Report {
  sender: RecordSender;
  plan: Promise<Plan | undefined>;
  text: string;
  isNotifying: boolean;
}

/** The records of failovers on all hosts, and their notifications. One that was cut off is sent again. */
export class Reports {
  readonly #host: Host;
  readonly #reports = new Map<string, Report>();

  constructor(host: Host) {
    this.#host = host;
  }

  reconcile(
    failover: FailoverState,
    observation: Observation,
    members: readonly string[],
    latestPlan: Plan | undefined,
  ): void {
    const { now, self } = observation;
    for (const incident of failover.incidents) {
      const { record } = incident;
      const report = this.#reportOf(record, self, members);
      const [failed = ''] = record.failed;
      const off = entryOf(failover, failed)?.off;
      if (record.owners.at(-1)?.host !== self) record.owners.push({ host: self, from: now });
      if (off !== undefined && record.kind === 'failover') {
        record.times.fenced = off.at;
        record.fencing[failed] = off.how;
      }
      if (latestPlan !== undefined && record.times.planned === undefined) {
        record.times.planned = now;
        report.plan = Promise.resolve(planOf(record, latestPlan));
      }
      if (record.vms.every(({ outcome }) => outcome !== 'pending')) record.times.ended ??= now;
      if (JSON.stringify(record) !== report.text) {
        record.stamp = nextStamp(now, record.stamp);
        report.text = JSON.stringify(record);
        const clone = JSON.parse(report.text) as FailoverRecord;
        void report.plan.then((plan) => report.sender.update({ ...clone, plan }));
      }
      const isOpen = failover.down.some((vm) => vm.incident === record.id);
      if (!report.isNotifying)
        this.#notify(incident, report, { isOpen, hasOthersDown: hasVmsDown(failover, failed) });
      // Lower tiers of other failovers may still wait for its VMs to be ready.
      if (
        incident.told !== 'over' ||
        failover.down.some(({ nextTry, target }) => target !== undefined && nextTry === undefined)
      )
        continue;
      failover.incidents = failover.incidents.filter((each) => each !== incident);
      this.#reports.delete(record.id);
      void report.plan.then(() => report.sender.close());
    }
  }

  stop(): void {
    for (const { sender } of this.#reports.values()) void sender.close();
  }

  #reportOf({ id }: FailoverRecord, self: string, members: readonly string[]): Report {
    const host = this.#host;
    const report = this.#reports.get(id) ?? {
      sender: new RecordSender({
        self,
        clock: host.clock,
        peers: host.peers,
        members: () => members,
        save: (record) => storeRecord(host, record),
      }),
      plan: getRecord(host.paths, id).then(
        ({ plan }) => plan,
        () => undefined,
      ),
      text: '',
      isNotifying: false,
    };
    this.#reports.set(id, report);
    return report;
  }

  #notify(
    incident: Incident,
    report: Report,
    { isOpen, hasOthersDown }: Record<'isOpen' | 'hasOthersDown', boolean>,
  ): void {
    const { record, told } = incident;
    const next =
      told === undefined ? 'begun' : record.times.ended === undefined ? told : isOpen ? 'down' : 'over';
    if (next === told) return;
    const due = messageOf(record, told, next);
    // The host has failed again meanwhile. The failover that ends last gives the all-clear.
    const message = due?.kind === 'vms-run-again' && hasOthersDown ? undefined : due;
    report.isNotifying = true;
    void Promise.resolve(message && notify(this.#host, message)).then(() => {
      incident.told = next;
      report.isNotifying = false;
    });
  }
}

/** True if some failover of this host has told the admins of VMs that are still down. */
const hasVmsDown = ({ incidents, down }: FailoverState, failed: string): boolean =>
  incidents.some(
    ({ record, told }) =>
      told === 'down' &&
      record.failed.includes(failed) &&
      down.some(({ incident }) => incident === record.id),
  );

/** The part of a plan that is about the VMs of this record. */
export function planOf(
  { failed, vms }: { failed: string[]; vms: readonly { uuid: string }[] },
  plan: Plan,
): Plan {
  const own = plan.vms.filter((vm) => vms.some(({ uuid }) => uuid === vm.uuid));
  return { ...plan, failed, vms: own.map((vm) => ({ ...vm, home: failed[0] ?? '' })) };
}

function messageOf(
  record: FailoverRecord,
  told: Incident['told'],
  next: Incident['told'],
): Message | undefined {
  const isFailover = record.kind === 'failover';
  if (next === 'begun') return isFailover ? begunMessage(record) : undefined;
  const hasDown = summaryOf(record).counts.down > 0;
  const left = record.vms.flatMap(({ outcome, name, reasons }) =>
    outcome === 'stays-down' ? [] : reasons.map((reason) => `${name}: ${reason}`),
  );
  if (!isFailover && told === 'begun' && !hasDown && left.length === 0) return undefined;
  const message =
    outcomeMessage(record, { isFirstEnd: told === 'begun', hasNewlyDown: hasDown }) ??
    runAgainMessage(record);
  return { ...message, ...headOf(record, message), lines: [...message.lines, ...left.slice(0, 30)] };
}

/** A VM that was restored, or shut down, leaves the failover without running. */
function headOf(record: FailoverRecord, { kind, title }: Message): Pick<Message, 'kind' | 'title'> {
  const left = record.vms.flatMap(({ name, outcome, reasons }) =>
    outcome === 'not-wanted' && reasons.length > 0 ? name : [],
  );
  if (
    left.length === 0 ||
    record.vms.some(({ outcome }) => outcome === 'stays-down' || outcome === 'refused')
  )
    return { kind, title };
  const failed = record.failed.join(', ');
  const end =
    kind === 'failover-ended'
      ? `The failover of ${failed} has ended.`
      : `Minime has no more VMs of ${failed} to restart.`;
  return {
    kind: kind === 'vms-run-again' ? 'vms-left-off' : kind,
    title: `${end} It has not restarted ${firstOf(left, 3)}.`,
  };
}
