import { lossesIfOff } from '../../../health/site/replicaLosses.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { useReplicas } from '../replicas/useReplicas.ts';

/** What the replicated VMs of a silent host lose if it counts as off from now on. */
export function ReplicaLosses({ clusterId, host }: { clusterId: string; host: string }) {
  const vmware = useConsole((state) => selectVmware(state)[clusterId]);
  const onEsxi = (vmware?.vms ?? []).flatMap((vm) =>
    vm.host.name === host && vm.power === 'on' ? { name: vm.name, lossS: vm.replica?.lossS } : [],
  );
  return lossesIfOff(host, useReplicas(clusterId), onEsxi).map((text) => <p key={text}>{text}</p>);
}
