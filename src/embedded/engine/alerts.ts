import type { ClusterEvent } from '../../host/adapters/linux/pacemaker/events.ts';
import type { EngineEvent } from '../../host/ports/clusterEngine.ts';

/** When a live host is fenced, it is reset, and so lost, this long before its fencing is reported. */
const lostBeforeMs = 7000;
/** A host that boots quickly is back this long before its fencing is reported. */
const backBeforeMs = 3000;
/** A poison pill is reported up to this late, so the host can be back before the report. */
const reportMs = 10_000;

/**
 * The alerts that the alert agent would have recorded by now, in the order seen on real hosts. There a poison
 * pill resets a host immediately and is reported seconds later; in the embedded cluster both happen at the
 * same moment. Pure.
 */
export function alertsOf(happenings: readonly EngineEvent[], now: number): ClusterEvent[] {
  const alerts: ClusterEvent[] = [];
  for (const happening of happenings) {
    if (!('host' in happening)) continue;
    const { host: node, at } = happening;
    const last = alerts.findLast((alert) => alert.node === node);
    switch (happening.kind) {
      case 'host-lost':
        alerts.push({ kind: 'lost', node, at });
        break;
      case 'host-returned':
        alerts.push({ kind: 'member', node, at });
        if (last?.kind === 'fenced' && at - last.at < reportMs) last.at = at + backBeforeMs;
        break;
      case 'fenced':
        if (last === undefined || last.kind === 'member')
          alerts.push({ kind: 'lost', node, at: at - lostBeforeMs });
        alerts.push({ kind: 'fenced', node, at, detail: happening.detail });
        break;
      case 'fencing-failed':
        alerts.push({ kind: 'fencing-failed', node, at, detail: happening.detail });
    }
  }
  return alerts.filter(({ at }) => at <= now).sort((a, b) => a.at - b.at);
}
