import type { Finding } from '../../contract/finding.ts';
import { firstOf } from '../../util/words.ts';
import type { Cluster } from '../site/clusters.ts';
import type { SiteState } from '../site/state.ts';
import type { VmRow } from '../site/vms.ts';

/** An admin expects a host in maintenance to be empty once its migrations have ended, and may switch it off. */
export function vmsOnHostsInMaintenance(
  { hosts, viewFrom }: Cluster,
  rows: readonly VmRow[],
  { policy, failover }: Pick<SiteState['sections'], 'policy' | 'failover'>,
): Finding[] {
  const findings: Finding[] = [];
  for (const { name, host } of hosts) {
    if (host?.freshness !== 'live' || !Object.hasOwn(policy[viewFrom.id]?.maintenance ?? {}, name)) continue;
    const moves = failover[host.id]?.moves;
    if (moves !== undefined && moves.endedAt === undefined) continue;
    const running = rows.filter(({ runningOn }) => runningOn.some(({ id }) => id === host.id));
    const names = running.map((row) => row.name);
    if (names.length === 0) continue;
    findings.push({
      id: 'vms-on-host-in-maintenance',
      severity: 'warning',
      host: name,
      title: `${name} is in maintenance, but runs ${firstOf(names, 5)}`,
      cause: 'A VM could not be migrated, or was started there afterwards.',
      remedy: `Migrate these VMs or shut them down before you switch ${name} off. Or end its maintenance.`,
    });
  }
  return findings;
}
