import type { Policy } from '../../../contract/cluster/policy.ts';
import { pause } from '../../../util/time.ts';
import { minuteMs } from '../../../util/units.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { addRequest } from '../../cluster/run-files/moveRequests.ts';
import { readLeaving, showLeaving } from '../../cluster/run-files/siteStop.ts';
import { noteTimeAfterVms } from '../../cluster/run-files/stopTimes.ts';
import type { Host } from '../../host.ts';
import { freezeRunRecord, noteAllStopped } from '../../protection/sync/run-record/freeze.ts';
import { runMoves } from '../migration/mover.ts';
import { Fellows } from './fellows.ts';
import { kvmGuests, patiently } from './kvmGuests.ts';
import { untilLastPasses } from './lastPasses.ts';
import { spareTheOthers } from './lastVote.ts';
import { stopInTiers } from './stopInTiers.ts';
import { VmwareStop } from './vmwareStop.ts';
import { WithSite } from './withSite.ts';

/** systemd allows 25 minutes for the whole shutdown. */
const wholeMs = 24 * minuteMs;
const movingMs = 15 * minuteMs;
const shuttingDownMs = 5 * minuteMs;
const askAgainMs = 1000;

/**
 * Takes care of the VMs of a host that shuts down cleanly, alone or with the whole site. VMs that it stops
 * still count as wanted: depending on the policy, other hosts start them, or this host does when it is back.
 * It can be repeated, and continues where another process has ended. Never rejects, and nothing here may
 * prevent the shutdown. `prepare` runs first, once the time of a stop of the site counts.
 */
export function shutDownHost(host: Host, prepare?: () => Promise<void>): Promise<void> {
  const shutDown = async (): Promise<void> => {
    if ((await readLeaving(host))?.stage === 'done') return;
    const site = new WithSite(host, { stoppingMs: shuttingDownMs, wholeMs });
    await site.readOrder();
    await prepare?.();
    const steps = attempt(host, 'the shutdown has failed', () => takeSteps(host, site));
    const isInTime = await site.endsInTime(steps).finally(() => site.stop());
    if (!site.hasBegun) return;
    if (!isInTime) host.log.warn({}, 'the time of the stop is up; leaving the rest undone');
    // The shutdown by systemd then goes through the steps again, and forces the VMs off.
    if ((await host.hypervisor.processes()).length > 0) return;
    if (!isInTime) await showLeaving(host, { tiers: [], running: 0, stage: 'done' });
    // Watchdogs never fail to fence, and SBD would reset a host whose Pacemaker is killed.
    if ((await host.config())?.fencing.method !== 'sbd-watchdog') await host.engine.cutStopShort();
  };
  return attempt(host, 'the shutdown has failed', () =>
    host.exclusively('shutdown', shutDown, wholeMs / 1000),
  );
}

async function takeSteps(host: Host, site: WithSite): Promise<void> {
  const end = host.clock.elapsed() + wholeMs;
  const vmware = new VmwareStop(host, site);
  await attempt(host, 'the run record could not be frozen', () => freezeRunRecord(host));
  const fellows = await Fellows.watch(host);
  try {
    await site.follow(fellows);
    let hasEndedVms = false;
    await attempt(host, 'VMs could not be shut down', async () => {
      await endVms(host, site, vmware, end);
      hasEndedVms = true;
    });
    await attempt(host, 'VMs on VMware could not be shut down', () => vmware.finish());
    await attempt(host, 'VMs could not be shut down', async () => {
      if (!hasEndedVms && (await doesLibvirtReturn(host, site))) await endVms(host, site, vmware, end);
    });
    await attempt(host, 'the stop of the site was not completed', () => site.finish());
    await vmware.powerOff();
    if (!site.hasBegun || !(await site.areAllLeaving()))
      await attempt(host, 'the other hosts may lose their quorum', () => spareTheOthers(host));
  } finally {
    fellows.stop();
  }
}

/** Waits for a silent libvirt while VMs run here, and a stop of the site gives them time. True once it answers. */
async function doesLibvirtReturn({ hypervisor, clock }: Host, site: WithSite): Promise<boolean> {
  while ((site.msUntilForced ?? 0) > 0 && (await hypervisor.processes()).length > 0) {
    if ((await hypervisor.vms().catch(() => undefined)) !== undefined) return true;
    await clock.sleep(askAgainMs);
  }
  return false;
}

/** `end` is by `clock.elapsed`. */
async function endVms(host: Host, site: WithSite, vmware: VmwareStop, end: number): Promise<void> {
  const { policy } = await policyForFailover(host);
  if (policy.failover.hostShutdown === 'migrate' && !site.hasBegun)
    await attempt(host, 'VMs could not be moved off', () => moveOff(host, site.begun));
  const forced = await stopVms(host, policy, site, vmware);
  const vmsOffAt = host.clock.elapsed();
  await showLeaving(host, { tiers: [], running: 0, stage: 'replicas' });
  const replicas = await untilLastPasses(host, {
    isLate: () => host.clock.elapsed() >= end || site.isLateForPasses,
    receivers: () => site.hostsThatAreUp(),
  });
  const tell = async (): Promise<void> => {
    await site.noteStop(forced);
    if (site.hasBegun) await noteTimeAfterVms(host, vmsOffAt);
  };
  const record = async (): Promise<void> => {
    // This allows other hosts to start the VMs, so nothing may be running here any more.
    if ((await host.hypervisor.processes()).length > 0) return;
    await site.withOwnDisk(() => noteAllStopped(host, replicas, site.hasBegun));
  };
  // To tell a host that has died takes seconds, which the record may not have.
  await Promise.all([attempt(host, 'the time of the stop could not be noted', tell), record()]);
}

function stopVms(host: Host, policy: Policy, site: WithSite, vmware: VmwareStop): Promise<string[]> {
  const end = host.clock.elapsed() + shuttingDownMs;
  return stopInTiers(host, {
    policy,
    guests: async () => [...(await vmware.guests()), ...(await kvmGuests(host))],
    tiersElsewhere: () => site.tiersElsewhere,
    leftMs: () => site.msUntilForced ?? end - host.clock.elapsed(),
    onLook: (tiers, running) => showLeaving(host, { tiers, running, stage: 'vms' }),
  });
}

async function attempt(host: Host, failure: string, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    host.log.error({ error }, failure);
  }
}

/** Ends early once `isInVain` resolves, because the other hosts shut down too. */
async function moveOff(host: Host, isInVain: Promise<void>): Promise<void> {
  await addRequest(host, { kind: 'evacuate', reason: 'shutdown' });
  const done = new AbortController();
  const late = new AbortController();
  void pause(host.clock, movingMs, { signal: done.signal, woken: isInVain }).then(() => late.abort());
  try {
    await patiently(host, () => runMoves(host, late.signal));
  } finally {
    done.abort();
  }
}
