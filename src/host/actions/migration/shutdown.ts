import { initialPolicy, type Policy } from '../../../contract/cluster/policy.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import { policyOf, readPolicy } from '../../cluster/policy/policy.ts';
import { addRequest } from '../../cluster/run-files/moveRequests.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { freezeRunRecord, noteAllStopped } from '../../protection/sync/run-record/freeze.ts';
import { untilLastPasses } from './lastPasses.ts';
import { runMoves } from './mover.ts';

/** systemd allows 25 minutes for the whole shutdown. */
const wholeMs = 24 * 60_000;
const movingMs = 15 * 60_000;
const shuttingDownMs = 5 * 60_000;
/** A guest that is still booting ignores the request, so those that still run are asked again. */
const askAgainMs = 30_000;
const lookEveryMs = 1000;
/** On a host that migrates many VMs, libvirt or the cluster engine may fail to answer in time. */
const tries = 5;
const againMs = 3000;

/**
 * Takes care of the VMs of a host that shuts down cleanly. VMs that it stops still count as wanted: depending
 * on the policy, other hosts start them, or this host does when it is back. Never rejects, and nothing here
 * may prevent the shutdown.
 */
export async function shutDownHost(host: Host): Promise<void> {
  const end = host.clock.elapsed() + wholeMs;
  const policy = await policyInForce(host);
  await attempt(host, 'the run record could not be frozen', () => freezeRunRecord(host));
  if (policy.failover.hostShutdown === 'migrate') {
    await attempt(host, 'VMs could not be moved off', () => moveOff(host));
  }
  await attempt(host, 'VMs could not be shut down', async () => {
    await stopVms(host, policy);
    const replicas = await untilLastPasses(host, end);
    // This allows other hosts to start the VMs, so nothing may be running here any more.
    if ((await host.hypervisor.processes()).length === 0) await noteAllStopped(host, replicas);
  });
}

async function policyInForce(host: Host): Promise<Policy> {
  try {
    return policyOf(await readPolicy(host));
  } catch (error) {
    host.log.error({ error }, 'cannot read the policy; using the initial one');
    return initialPolicy;
  }
}

async function attempt(host: Host, failure: string, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    host.log.error({ error }, failure);
  }
}

/** Nobody else would try again: the agent no longer moves VMs, and the next step stops them. */
async function patiently<T>(host: Host, work: () => Promise<T>): Promise<T> {
  for (let left = tries; ; left--) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof MinimeError) || left <= 1) throw error;
      host.log.warn({ error }, 'got no answer during the shutdown; retrying');
      await host.clock.sleep(againMs);
    }
  }
}

async function moveOff(host: Host): Promise<void> {
  await addRequest(host, { kind: 'evacuate', reason: 'shutdown' });
  const done = new AbortController();
  const late = new AbortController();
  void host.clock.sleep(movingMs, done.signal).then(
    () => late.abort(),
    () => undefined,
  );
  try {
    await patiently(host, () => runMoves(host, late.signal));
  } finally {
    done.abort();
  }
}

/**
 * Stops the last tier first, so that VMs that others depend on stop last. Each tier gets an equal share of
 * the remaining time. VMs that are still running at the end are powered off.
 */
export async function stopVms(host: Host, policy: Policy): Promise<void> {
  const tiers = new Map<number, VmRecord[]>();
  for (const { vm, tier } of restartOrder(policy, await activeVms(host))) {
    tiers.set(tier, [...(tiers.get(tier) ?? []), vm]);
  }
  const end = host.clock.elapsed() + shuttingDownMs;
  const groups = [...tiers].sort(([a], [b]) => b - a).map(([, vms]) => vms);
  for (const [index, vms] of groups.entries()) {
    const until = host.clock.elapsed() + (end - host.clock.elapsed()) / (groups.length - index);
    let left: readonly VmRecord[] = vms;
    while (left.length > 0 && host.clock.elapsed() < until) {
      await Promise.all(left.map((vm) => askToShutDown(host, vm)));
      left = await waitUntilStopped(host, left, Math.min(until, host.clock.elapsed() + askAgainMs));
    }
  }
  for (const vm of await activeVms(host)) {
    host.log.warn({ vm: vm.name }, 'powering off a VM that did not shut down in time');
    await attempt(host, 'a VM could not be stopped', () => host.hypervisor.destroy(vm.uuid));
  }
}

async function activeVms(host: Host): Promise<VmRecord[]> {
  return (await patiently(host, () => host.hypervisor.vms())).filter(({ state }) => isActive(state));
}

async function askToShutDown(host: Host, vm: VmRecord): Promise<void> {
  await attempt(host, `${vm.name} cannot be asked to shut down`, () => host.hypervisor.shutdown(vm.uuid));
}

/**
 * Resolves when none of these VMs runs, when the remaining ones cannot react, or at `until`
 * (`clock.elapsed`). Returns those that still run and can react.
 */
export async function waitUntilStopped(
  host: Host,
  vms: readonly VmRecord[],
  until: number,
  signal?: AbortSignal,
): Promise<VmRecord[]> {
  const uuids = new Set(vms.map(({ uuid }) => uuid));
  for (;;) {
    const left = (await activeVms(host)).filter((vm) => uuids.has(vm.uuid) && canReact(vm));
    if (left.length === 0 || host.clock.elapsed() >= until) return left;
    await host.clock.sleep(lookEveryMs, signal);
  }
}

/** A paused guest cannot react to a shutdown request, unless the hypervisor is about to resume it. */
const canReact = ({ state, pause }: VmRecord): boolean =>
  state === 'paused' ? pause?.reason === 'busy' : state !== 'suspended';
