import type { FailoverRecord } from '../../../contract/cluster/failover.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import { minuteMs } from '../../../util/units.ts';
import type { Observation } from './observation.ts';
import { retryAt, setPhase } from './phase.ts';
import { type Facts, type FailoverState, factsOf, type HostEntry, type PendingVm } from './state.ts';

export type LostVm = Facts & Pick<PendingVm, 'ignoresMark' | 'held' | 'unread' | 'crashed' | 'nextTry'>;

const causes = {
  failover: { why: 'does not answer', fencing: 'not responding; only VMs guarded by disk locks may start' },
  rejoin: { why: 'is back, and does not run it', fencing: 'it is back' },
  end: { why: 'shows that it has crashed', fencing: undefined },
  unprotected: { why: 'has lost its protection since the stop of the site', fencing: undefined },
};

/** Begins a record, and the recovery of these VMs of one host. */
export function openIncident(
  failover: FailoverState,
  observation: Observation,
  entry: HostEntry,
  cause: keyof typeof causes,
  lost: readonly LostVm[],
): void {
  if (lost.length === 0) return;
  const { now, policy, self, clusterId } = observation;
  const { why, fencing } = causes[cause];
  const from = entry.name;
  const record: FailoverRecord = {
    format: 1,
    id: observation.newId(),
    clusterId,
    kind: cause === 'failover' ? cause : 'rejoin',
    failed: [from],
    owners: [{ host: self, from: now }],
    times: {
      lastSeen: cause === 'failover' ? observation.statuses.get(from)?.lastSeen : undefined,
      detected: entry.lostAt,
      begun: now,
    },
    fencing: fencing === undefined ? {} : { [from]: fencing },
    vms: [],
    drill: entry.drill !== undefined && now - entry.drill.at < 30 * minuteMs ? entry.drill : undefined,
    ofVmware: true,
    findings: [],
  };
  entry.drill = undefined;
  failover.incidents.push({ record });
  for (const { vm, tier } of restartOrder(policy, lost)) {
    const { uuid, name, vmx, ignoresMark, held, unread, crashed, nextTry } = vm;
    const id = failover.down.some((each) => each.id === uuid) ? `${uuid} ${vmx}` : uuid;
    const pending: PendingVm = {
      ...factsOf(vm),
      phase: 'lost',
      ignoresMark,
      unread,
      crashed,
      id,
      from,
      incident: record.id,
      since: now,
      failedOn: [],
    };
    const tierName = policy.tiers[tier]?.name ?? '';
    failover.down.push(pending);
    record.vms.push({
      uuid: id,
      name,
      home: from,
      tier,
      tierName,
      attempts: [],
      outcome: 'pending',
      reasons: [],
      handedOver: false,
    });
    setPhase(observation, pending, held === undefined ? 'to-plan' : 'held', held ?? `${from} ${why}`);
    if (nextTry !== undefined)
      retryAt(failover, pending, nextTry, {
        cause: 'It has crashed again, so its next start waits.',
        until: nextTry,
      });
  }
}
