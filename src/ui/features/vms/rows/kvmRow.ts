import { isOutdated } from '../../../../contract/vm/copies.ts';
import { isRunning } from '../../../../contract/vm/vm.ts';
import { kvmVm } from '../../../../health/inventory/kvmVm.ts';
import { isUnprotected, type Restart } from '../../../../health/restart/restart.ts';
import { isMissed, isWaiting } from '../../../../health/site/leftVms.ts';
import { isOnSingleHost, type VmRow } from '../../../../health/site/vms.ts';
import { routeHref } from '../../../routes/routes.ts';
import { kvmProtection } from '../protectionWords.ts';
import { rowStatus } from '../vmWords.ts';
import { type ShownVm } from './shownVm.ts';

export function kvmRow(row: VmRow, restart: Restart, inMaintenance: readonly string[]): ShownVm {
  const { live, state, left, home, runningOn, awaySince, sync } = row;
  const hasPeers = !isOnSingleHost(row);
  return {
    ...kvmVm(row),
    runningOn: runningOn.map(({ id, name }) => ({ name, href: routeHref({ screen: 'host', hostId: id }) })),
    status: rowStatus(row),
    restart,
    protection: kvmProtection(row, restart, inMaintenance),
    views: {
      running: live && isRunning(state) && !isOutdated(row.shown.vm),
      down: isMissed(left) || isWaiting(left) || row.whyDown !== undefined,
      paused: live && state === 'paused',
      // One that moved and was then shut down starts again where it was moved to.
      away: awaySince !== null || (runningOn.length === 1 && runningOn[0]?.name !== home),
      // What a VM that is down needs is a host, not protection.
      unprotected: isUnprotected(restart) && !isMissed(left) && row.whyDown === undefined,
      'not-current': hasPeers && sync !== 'current' && !row.isHaPaused,
    },
  };
}
