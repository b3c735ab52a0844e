import { isDoubt } from '../../../../contract/host-api/protection.ts';
import { isOutdated } from '../../../../contract/vm/copies.ts';
import { isRunning } from '../../../../contract/vm/vm.ts';
import { kvmVm } from '../../../../health/inventory/kvmVm.ts';
import { isMissed, isWaiting } from '../../../../health/site/leftVms.ts';
import { isOnSingleHost, isUntried, type VmRow } from '../../../../health/site/vms.ts';
import { routeHref } from '../../../routes/routes.ts';
import { texts } from '../texts/list.ts';
import { protectionStatus, rowStatus } from '../vmWords.ts';
import { type ShownVm } from './shownVm.ts';

export function kvmRow(row: VmRow): ShownVm {
  const { live, state, left, home, runningOn, awaySince, sync } = row;
  const hasPeers = !isOnSingleHost(row);
  return {
    ...kvmVm(row),
    runningOn: runningOn.map(({ id, name }) => ({ name, href: routeHref({ screen: 'host', hostId: id }) })),
    status: rowStatus(row),
    protection: { ...protectionStatus(row), ...(!row.protected && { because: firstReason(row) }) },
    failsOver: hasPeers && live && state !== 'unknown' && row.protected && !isUntried(row) && !row.isHaPaused,
    views: {
      running: live && isRunning(state) && !isOutdated(row.shown.vm),
      down: isMissed(left) || isWaiting(left) || row.whyDown !== undefined,
      paused: live && state === 'paused',
      // One that moved and was then shut down starts again where it was moved to.
      away: awaySince !== null || (runningOn.length === 1 && runningOn[0]?.name !== home),
      // What a VM that is down needs is a host, not protection.
      unprotected: !row.protected && !isMissed(left) && row.whyDown === undefined,
      'not-current': hasPeers && sync !== 'current' && !row.isHaPaused,
    },
  };
}

function firstReason({ findings }: VmRow): string {
  const words = texts.row;
  const [first, ...more] = [
    ...findings.filter(({ severity }) => severity === 'error'),
    ...findings.filter(isDoubt),
  ];
  if (first === undefined) return words.because(words.noReason);
  const title = first.title.charAt(0).toLowerCase() + first.title.slice(1);
  return words.because(more.length > 0 ? words.andMore(title, more.length) : title);
}
