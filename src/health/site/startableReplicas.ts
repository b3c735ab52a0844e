import type { HeldReplica } from '../../contract/vm/replicas.ts';
import type { ClusterVmware } from './vmware.ts';

/** `node`: the Linux host to ask. `on`: the host that would run the VM, if that is another. */
export type StartableReplica = HeldReplica & { node: string; on?: string | undefined };

/** Replicas of VMs whose host is out of touch. A VM's best one comes first. `reports`: of the Linux hosts that answer. */
export function startableReplicas(
  reports: readonly { host: string; held: readonly HeldReplica[] }[],
  vmware: ClusterVmware | undefined,
): StartableReplica[] {
  const onKvm = reports
    .flatMap(({ host, held }) => held.map((each) => ({ ...each, node: host })))
    .filter(
      ({ lossS, from, ofVmware }) =>
        !ofVmware && lossS !== undefined && !reports.some(({ host }) => host === from),
    )
    .sort((one, other) => (one.lossS ?? 0) - (other.lossS ?? 0));
  const node = vmware?.keeper?.name ?? '';
  const onEsxi = (vmware?.vms ?? []).flatMap(({ uuid, lastUuid, name, host, replica }) =>
    replica?.lossS === undefined || host.live
      ? []
      : { uuid: lastUuid ?? uuid, name, from: host.name, ofVmware: true as const, on: replica.host, node },
  );
  return [...onKvm, ...onEsxi];
}
