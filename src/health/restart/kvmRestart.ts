import { isTied } from '../../contract/host-api/protection.ts';
import { isActive } from '../../contract/vm/vm.ts';
import { isOnSingleHost, isUntried, type VmRow } from '../site/vms.ts';
import { type Restart, restartByPlan } from './restart.ts';
import type { RestartSite } from './site.ts';

/**
 * The verdict on a VM of KVM. A lasting cause comes before a passing one. A VM that is off gets the verdict that it would
 * have after a start. `site`: absent if its host is in no cluster.
 */
export function kvmRestart(row: VmRow, site: RestartSite | undefined): Restart {
  const obstacle = site && obstacleOf(row, site);
  const runs = isActive(row.state);
  const byPlan = restartByPlan(runs ? site?.plans?.get(row.uuid) : undefined);
  // A failover still tries a VM that is only in doubt.
  const isTried = !isTied(row) && obstacle === undefined && byPlan === 'restarts';
  if (!row.protected) return isTried ? 'unproved' : 'unprotected';
  if (isOnSingleHost(row)) return 'single-host';
  if (obstacle !== undefined) return obstacle;
  if (!row.live || row.state === 'unknown' || row.sync === 'unknown') return 'unknown';
  if (site === undefined) return 'restarts';
  if (site.plans === null) return 'unknown';
  if (byPlan === 'rule') return byPlan;
  const lack = hasOnlyHostsInMaintenance(row, site) ? 'maintenance' : byPlan;
  if (lack !== 'restarts') return site.seesAllHosts ? lack : 'unknown';
  if (site.isFencedByAdmin) return 'awaits-admin';
  return runs && isUntried(row) ? 'untried' : 'restarts';
}

function obstacleOf(row: VmRow, site: RestartSite): Restart | undefined {
  if (site.obstacle === 'paused') return site.obstacle;
  // A VM that is down with its host waits for this failover, not for the next.
  if (!row.live || row.left !== null) return undefined;
  if (site.obstacle !== undefined) return site.obstacle;
  if (row.isOnLastHost) return 'last-host';
  return row.runningOn.some(({ name }) => site.offline.includes(name)) ? 'outside' : site.linuxObstacle;
}

function hasOnlyHostsInMaintenance({ tried, untried }: VmRow, { inMaintenance }: RestartSite): boolean {
  const passed = tried.flatMap(({ host, trial }) => (trial.obstacles.length === 0 ? host : []));
  const able = [...passed, ...untried];
  return able.length > 0 && able.every((host) => inMaintenance.includes(host));
}
