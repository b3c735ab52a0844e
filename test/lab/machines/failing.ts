import assert from 'node:assert/strict';
import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import { recordsOf, vm } from './guest.ts';
import type { HostName } from './hardware.ts';
import { say, until } from './progress.ts';
import type { Site } from './site.ts';

export async function untilProtected(site: Site, host: HostName): Promise<void> {
  await site.untilHost(host, `the quorum disk of ${host} has the VM`, ({ quorumDisks }) =>
    quorumDisks?.disks
      .find(({ home }) => home === host)
      ?.definitions.some(({ uuid, state }) => uuid === vm.uuid && state === 'current'),
  );
}

/** A trial starts the VM's definition under a profile of its own. */
export async function expectTried(site: Site, host: HostName): Promise<void> {
  const trial = await site.untilHost(host, `${host} has tried the VM`, ({ trials }) =>
    trials?.trials.find(({ uuid }) => uuid === vm.uuid),
  );
  assert.deepEqual(trial.obstacles, []);
}

export async function cutPower(site: Site, failed: HostName, survivor: HostName): Promise<void> {
  const since = Date.now();
  await site.machines[failed].cutPower();
  await untilFailedOver(site, failed, survivor, since);
}

export async function bringBack(site: Site, host: HostName): Promise<void> {
  await site.machines[host].switchOn();
  await site.machines[host].untilUp('multi-user.target');
  await site.untilHealthy();
}

/**
 * Freezes SBD and Corosync. The host is lost to the cluster and reads no poison pill, but its VM goes on writing:
 * only the watchdog can end that.
 */
export async function hang(
  site: Site,
  failed: HostName,
  survivor: HostName,
  disk: 'shared' | 'local' = 'shared',
): Promise<void> {
  const { machines } = site;
  const machine = machines[failed];
  assert.deepEqual(machine.watchdogResets, []);
  const since = Date.now();
  await machine.shell('kill -STOP $(pgrep --exact sbd) $(pgrep --exact corosync)');
  await machine.disconnect();
  // A local disk cannot be read once its host is off.
  const written = disk === 'shared' ? (await recordsOf(machines)).length : undefined;
  const reset = await until(`the watchdog has reset ${failed}`, () => machine.watchdogResets.at(0));
  // Whether it would be back before the failover has ended depends on the speed of this machine.
  await machine.cutPower();
  assert.ok(
    written === undefined || (await recordsOf(machines)).length > written,
    'The VM did not go on writing while its host hung.',
  );
  const { fenced } = (await untilFailedOver(site, failed, survivor, since)).times;
  assert.ok(fenced !== undefined && reset < fenced, `${failed} counted as off before its watchdog reset it.`);
}

/** The hosts' clocks are set from this machine's at boot, to the second. */
async function untilFailedOver(
  site: Site,
  failed: HostName,
  survivor: HostName,
  since: number,
): Promise<FailoverRecord> {
  const clusterId = await site.clusterId();
  const { id } = await site.untilHost(survivor, `the failover of ${failed} has begun`, ({ history }) =>
    history?.failovers.find(
      (one) => one.kind === 'failover' && one.failed.includes(failed) && one.begun > since,
    ),
  );
  let told = '';
  const look = async (): Promise<FailoverRecord | false> => {
    const { record } = await site.console.call('history.get', { clusterId, id });
    told = courseOf(record, since);
    return record.vms.some(({ outcome, handedOver }) => outcome === 'running' && handedOver) && record;
  };
  const record = await until(`the VM runs and belongs to ${survivor}`, look, () => told);
  say(told);
  assert.deepEqual(
    record.vms.map(({ uuid, host, attempts }) => ({
      uuid,
      host,
      starts: attempts.map(({ outcome }) => outcome),
    })),
    // To wait for the lease is no failed start.
    [{ uuid: vm.uuid, host: survivor, starts: ['running'] }],
  );
  return record;
}

/** The steps of a failover, in seconds after the failure. */
function courseOf({ times: reached, vms }: FailoverRecord, since: number): string {
  const after = (time: number): string => `${Math.round((time - since) / 1000)} s`;
  const steps = Object.entries(reached).flatMap(([step, at]) =>
    at === undefined ? [] : `${step} ${after(at)}`,
  );
  const starts = vms
    .flatMap(({ attempts }) => attempts)
    .map(({ startedAt, endedAt = Date.now(), outcome = 'pending', reason = '' }) =>
      `start from ${after(startedAt)} to ${after(endedAt)}: ${outcome} ${reason}`.trim(),
    );
  return `Since the failure: ${[...steps, ...starts].join('; ')}.`;
}
