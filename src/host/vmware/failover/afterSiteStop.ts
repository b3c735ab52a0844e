import type { Finding } from '../../../contract/finding.ts';
import type { StopAnswer, StopRecord } from '../../../contract/host-api/vmwareSiteStop.ts';
import { minuteMs } from '../../../util/units.ts';
import { firstOf } from '../../../util/words.ts';
import { isDue, joinRecords } from '../../cluster/vmware-access/stopRecord.ts';
import type { Host } from '../../host.ts';
import { poll } from '../../store/voters.ts';
import type { Observation } from './observation.ts';
import { setPhase } from './phase.ts';
import { entryOf, type FailoverState, factsOf, type HostEntry, isMeant } from './state.ts';

/* This file has what the keeper does when the site is switched on again after an ordered stop. */

/** Servers with much memory test it for several minutes before they boot. */
const bootingMs = 10 * minuteMs;

/**
 * Returns what the Linux hosts have recorded of a stop with which this journal has not dealt yet. Returns
 * nothing while that stop goes on: a host that has rebooted in the middle of it knows only a part, and the
 * records of the others would count as dealt with.
 */
export async function findSiteStop(
  host: Host,
  journal: Parameters<typeof isDue>[1],
): Promise<StopRecord | undefined> {
  const { answers, silent } = await poll(host, 'members', (name) =>
    host.peers.call(name, 'vmware.siteStop', {}, { timeoutMs: 5000 }),
  );
  for (const [name, cause] of silent)
    host.log.info({ cause }, `cannot ask ${name} for the last stop of the site`);
  // The stamp of a record is the deadline of its stop, so a host that never gets off holds nothing up after it.
  const goesOn = ({ isStopping, record }: StopAnswer): boolean =>
    isStopping && record !== undefined && host.clock.now() < record.stamp;
  if ([...answers.values()].some(goesOn)) return undefined;
  const [newest, ...others] = [...answers.values()]
    .flatMap(({ isStopping, record }) => (!isStopping && record && isDue(record, journal) ? record : []))
    .sort((one, other) => other.round - one.round || other.stamp - one.stamp);
  return newest && others.reduce(joinRecords, newest);
}

/** Enters the VMs that the stop has shut down in the run records, and begins the wait for their hosts. */
export function noteSiteStop(failover: FailoverState, observation: Observation, stop: StopRecord): void {
  failover.siteStops = stop.round + 1;
  // An admin's shutdown that was in progress may have expired while the site was off.
  const stopping = failover.stopping.filter(({ until }) => until > stop.stamp - 60 * minuteMs);
  for (const { name, bootedAt, vms } of stop.hosts) {
    // If the host has lost its protection since, `observe` reports the VMs that stay off.
    if (!observation.statuses.has(name)) continue;
    const entry = entryOf(failover, name) ?? { name, bootedAt, wanted: [] };
    if (!failover.hosts.includes(entry)) failover.hosts.push(entry);
    Object.assign(entry, { lostAt: undefined, off: undefined, restarting: undefined });
    for (const vm of vms.filter((each) => !stopping.some((wish) => isMeant(wish, each)))) {
      const down = failover.down.find(({ vmx }) => vmx === vm.vmx);
      if (down?.phase === 'held') setPhase(observation, down, 'to-plan', 'it ran when the site stopped');
      if (down !== undefined) down.ignoresMark = true;
      else want(failover, entry, { ...vm, stoppedSince: observation.now });
    }
  }
  // A start that was in progress may have ended after the last look, and the host's shutdown leaves a clean mark.
  for (const vm of failover.down) if (vm.phase === 'starting') vm.ignoresMark = true;
  for (const entry of failover.hosts.filter(({ lostAt }) => lostAt === undefined)) {
    const seen = stop.hosts.find(({ name }) => name === entry.name);
    // A host whose API did not answer may still have been told to power off.
    if (seen === undefined) for (const vm of entry.wanted) vm.stopped = true;
    entry.siteStop = { since: observation.now, endedAt: (seen ?? entry.siteStop)?.endedAt };
  }
}

/** An admin may have moved the VM during a pause, so it leaves the run records of the other hosts. */
function want(failover: FailoverState, entry: HostEntry, vm: HostEntry['wanted'][number]): void {
  const isIt = ({ vmx, uuid }: typeof vm): boolean => vmx === vm.vmx && uuid === vm.uuid;
  const unlocked = failover.hosts.flatMap(({ wanted }) => wanted).find(isIt)?.needs?.unlocked;
  for (const other of failover.hosts) other.wanted = other.wanted.filter((each) => !isIt(each));
  entry.wanted.push({
    ...factsOf(vm),
    needs: vm.needs && { ...vm.needs, unlocked },
    stopped: true,
    stoppedSince: vm.stoppedSince,
  });
}

/** A clock that is set back must neither end the wait for a host, nor prolong it by hours. */
export function followClock({ hosts }: FailoverState, now: number): void {
  for (const { siteStop } of hosts) if (siteStop !== undefined && siteStop.since > now) siteStop.since = now;
}

/** True while a host that has not answered since the stop may still be booting. Pure. */
export const isAwaited = ({ siteStop, off, lostAt }: HostEntry, now: number): boolean =>
  siteStop !== undefined && off === undefined && lostAt === undefined && now - siteStop.since < bootingMs;

/** Returns the time until which the VMs of a host can have written, if the host is proved to be off. Pure. */
export const lastWriteOf = (entry: HostEntry | undefined): number | undefined =>
  entry?.off && (entry.siteStop?.endedAt ?? entry.off.at);

export const waitsForSite = ({ name, wanted }: HostEntry): Finding => ({
  id: 'vmware-waits-for-site',
  severity: 'error',
  host: name,
  title: `${name} is not back after the stop of the site: its VMs wait for it.`,
  cause: `They fail over after ${bootingMs / minuteMs} minutes. This affects ${firstOf(
    wanted.map((vm) => vm.name),
    10,
  )}.`,
  remedy: `Switch ${name} on. If it stays off, confirm that in its menu, or with "vmcl vmware confirm-off ${name}".`,
});
