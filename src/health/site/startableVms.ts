import type { ReplicasSection } from '../../contract/vm/replicas.ts';
import type { ClusterVmware } from './vmware.ts';

/** A VM that may have another state to start from than its own disks. `node` is a Linux host that can list them. */
export interface StartableVm {
  uuid: string;
  name: string;
  node: string;
  hasReplica: boolean;
}

/** A VM may occur several times, and its best entry comes first. `sections` are those of the Linux hosts that answer. */
export function startableVms(
  sections: readonly ReplicasSection[],
  vmware: ClusterVmware | undefined,
): StartableVm[] {
  const onKvm = sections.flatMap(({ host: node, held, old, settings }) => [
    ...held.flatMap(({ uuid, name, lossS, ofVmware }) =>
      ofVmware ? [] : { uuid, name, node, hasReplica: lossS !== undefined },
    ),
    ...old.map(({ uuid, name }) => ({ uuid, name, node, hasReplica: false })),
    ...Object.entries(settings.vms).map(([uuid, { name }]) => ({ uuid, name, node, hasReplica: false })),
  ]);
  const node = vmware?.keeper?.name ?? '';
  const onEsxi = (vmware?.vms ?? []).flatMap(({ uuid, lastUuid, name, host, replica }) =>
    replica === undefined || host.live
      ? []
      : { uuid: lastUuid ?? uuid, name, node, hasReplica: replica.lossS !== undefined },
  );
  return [...onKvm, ...onEsxi].sort((one, other) => Number(other.hasReplica) - Number(one.hasReplica));
}
