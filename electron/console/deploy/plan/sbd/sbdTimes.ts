import { witnessWaitS } from '../../../../../src/contract/cluster/fencingTime.ts';
import type { DeploymentSpec } from '../../../../../src/contract/deployment/deployment.ts';
import { usesSbd } from '../../../../../src/contract/deployment/deployment.ts';
import { deviceNamed } from '../../../../../src/provision/blockDevices.ts';
import type { SbdTiming } from '../../cib/cib.ts';
import type { Inspection } from '../inspection.ts';

/** SBD wakes once per second. With less, a single late wake-up would count as a failure. */
export const shortestWatchdogS = 3;
/** SBD's own default. */
const usualWatchdogS = 5;
/** Multipath takes time to give up a failed path. In the meantime the disk must not seem lost. */
const multipathWatchdogS = 15;

/**
 * The admin's choice, or a default that suits the storage. `msgwaitS` is twice the watchdog timeout, so that
 * a host without quorum that cannot read its poison pill has reset itself by then: it stops feeding its watchdog
 * `readTimeoutS` + 1 s after the last successful read (sbd-inquisitor.c). A member with quorum keeps feeding it.
 */
export function sbdTimes(spec: DeploymentSpec, hosts: readonly Pick<Inspection, 'devices'>[]): SbdTiming {
  const { fencing } = spec;
  const chosen = usesSbd(fencing) ? fencing.watchdogS : undefined;
  const watchdogS = chosen ?? (hasMultipath(spec, hosts) ? multipathWatchdogS : usualWatchdogS);
  return {
    watchdogS,
    msgwaitS: Math.max(
      2 * watchdogS,
      spec.witness === undefined ? 0 : witnessWaitS(watchdogS, 1.2 * spec.tokenMs),
    ),
  };
}

export function hasMultipath(
  { fencing }: DeploymentSpec,
  hosts: readonly Pick<Inspection, 'devices'>[],
): boolean {
  const devices = fencing.method === 'sbd-disk' ? fencing.devices : [];
  return hosts.some((host) => devices.some((path) => deviceNamed(host.devices, path)?.multipath === true));
}

/**
 * Seconds that SBD waits for a read. Undefined to keep its default of 3 s, if `msgwaitS` leaves enough time
 * for that.
 */
export const readTimeoutS = (watchdogS: number): number | undefined =>
  watchdogS < usualWatchdogS ? 1 : undefined;
