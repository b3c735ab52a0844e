import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import type { FailoverSettings } from '../../../src/contract/cluster/policy.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import { firstOf } from '../../../src/util/words.ts';

/** Share of the timeout. A start that took longer than this may time out on a busy host. */
const WARN_SHARE = 0.75;
/** Number of VMs that a sentence lists before it continues with "and n more". */
const MAX_NAMES = 4;

/**
 * Reports if the start timeout is too short, judging by past failovers. A VM whose start times out is tried
 * on another host, where it takes just as long. Only the latest start of each VM counts. Pure.
 */
export function startTimeProblems(
  { startTimeoutS }: FailoverSettings,
  records: readonly FailoverRecord[],
): Finding[] {
  const latest = new Map<string, { name: string; seconds: number; at: number }>();
  for (const { uuid, name, attempts } of records.flatMap((record) => record.vms)) {
    for (const { startedAt, endedAt, outcome } of attempts) {
      if (outcome !== 'running' || endedAt === undefined || endedAt < startedAt) continue;
      const known = latest.get(uuid);
      if (known === undefined || known.at < startedAt)
        latest.set(uuid, { name, seconds: (endedAt - startedAt) / 1000, at: startedAt });
    }
  }
  const slow = [...latest.values()]
    .filter(({ seconds }) => seconds > WARN_SHARE * startTimeoutS)
    .sort((a, b) => b.seconds - a.seconds);
  const [slowest] = slow;
  if (slowest === undefined) return [];
  const names = slow.map(({ name, seconds }) => `${name} ${Math.round(seconds)} s`);
  return [
    {
      id: 'start-timeout-short',
      severity: 'warning',
      title: `A start is given up after ${startTimeoutS} s, which is little for ${slow.length === 1 ? slowest.name : `${slow.length} VMs`}.`,
      cause: `In past failovers it took: ${firstOf(names, MAX_NAMES)}.`,
      remedy: `Raise it under Priorities, Failover, to at least ${Math.ceil(slowest.seconds / WARN_SHARE / 5) * 5} s.`,
    },
  ];
}
