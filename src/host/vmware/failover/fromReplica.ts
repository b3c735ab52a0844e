import { type Generation } from '../../../contract/vm/copies.ts';
import { type ReplicaPermit, type VmwareReplica } from '../../../contract/vm/replicas.ts';
import { type KvmFallback } from '../../../contract/vmware/vmwareSettings.ts';
import { datastoreOf } from '../../../contract/vmware/vmwareState.ts';
import { libvirtPaths } from '../../adapters/linux/libvirt/paths.ts';
import { lastWriteOf } from './afterSiteStop.ts';
import type { Observation } from './observation.ts';
import { setPhase } from './phase.ts';
import { entryOf, type FailoverState, type PendingVm, recordEntryOf } from './state.ts';

/* What the failover decides about replicas. Pure. */

/** With the loss that an admin has accepted as its limit. A host that answers has newer data. */
export function replicaFor(
  { replicas, statuses }: Observation,
  { vmx, from, acceptedS = 0 }: PendingVm,
): VmwareReplica | undefined {
  const replica = statuses.get(from)?.live === undefined ? replicas.get(vmx) : undefined;
  return replica && { ...replica, mostLossS: Math.max(replica.mostLossS, acceptedS) };
}

/** Returns the permit to start a VM from its replica, or undefined unless its host is confirmed to be off. */
export function permitFor(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
): ReplicaPermit | undefined {
  const fencedAt = lastWriteOf(entryOf(failover, vm.from));
  const replica = replicaFor(observation, vm);
  // The keeper starts a replica on ESXi itself, by its own clock.
  const leastLossS = replica?.onKvm && replica.lossS;
  return fencedAt === undefined
    ? undefined
    : replica && { fencedAt, leastLossS, allowedS: replica.mostLossS };
}

/**
 * Returns where a VM goes on KVM. No restore point stands in for a replica, whose host may only be booting.
 * A VM on shared datastores gets no replica, so it does not wait for one.
 */
export function kvmTargetOf(
  {
    replicas,
    settings,
    origins,
    needless,
  }: Pick<Observation, 'replicas' | 'settings' | 'origins' | 'needless'>,
  { uuid, vmx }: Pick<PendingVm, 'uuid' | 'vmx'>,
): (KvmFallback & { isReplica?: true }) | undefined {
  if (needless?.has(vmx) === true) return settings.toKvm?.[uuid];
  const { host = '', onKvm } = replicas.get(vmx) ?? {};
  if (!replicas.has(vmx)) return origins?.[uuid] === undefined ? settings.toKvm?.[uuid] : undefined;
  // Every move has these. The replica knows its own paths.
  return onKvm && { to: host, folder: libvirtPaths.images, repository: '', isReplica: true };
}

export function noteLoss(
  failover: FailoverState,
  vm: PendingVm,
  { copy: { host }, at, lostS }: Generation,
): void {
  const { attempts } = recordEntryOf(failover, vm);
  if (attempts.at(-1)?.host !== host) attempts.push({ host, startedAt: Math.floor(at) });
  Object.assign(attempts.at(-1) ?? {}, { lostS });
}

/** Its replica has become the VM. From here on it is a VM of that host which is down. */
export function continueAs(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
  current: Generation,
  vmx: string,
): void {
  const { host } = current.copy;
  const { state } = observation.statuses.get(host) ?? {};
  noteLoss(failover, vm, current);
  if (vm.target !== host) setPhase(observation, vm, 'to-plan', 'its replica is the VM now');
  vm.needs &&= {
    hardwareVersion: vm.needs.hardwareVersion,
    datastores: [(state && datastoreOf(state, vmx))?.id ?? ''],
  };
  Object.assign(vm, {
    vmx,
    from: host,
    failedOn: [],
    ignoresMark: true,
    takesReplica: undefined,
    acceptedS: undefined,
  });
}
