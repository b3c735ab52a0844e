import { lossInWords } from '../../../contract/vm/replicas.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { firstOf } from '../../../util/words.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { useReplicas } from '../replicas/useReplicas.ts';
import { confirmOff as words } from './texts.ts';

/** What the replicated VMs of a silent host lose if it counts as off from now on. */
export function ReplicaLosses({ clusterId, host }: { clusterId: string; host: string }) {
  const vmware = useConsole((state) => selectVmware(state)[clusterId]);
  const onEsxi = (vmware?.vms ?? []).flatMap((vm) =>
    vm.host.name === host && vm.power === 'on' ? { name: vm.name, lossS: vm.replica?.lossS } : [],
  );
  const onKvm = useReplicas(clusterId).flatMap(({ held }) =>
    held.filter(({ from, ofVmware }) => from === host && !ofVmware),
  );
  const losses = [...onEsxi, ...onKvm].flatMap(({ name, lossS }) =>
    lossS === undefined ? [] : `${name} (${lossInWords(lossS)})`,
  );
  return losses.length === 0 ? null : <p>{words.replicas(firstOf(losses, 10))}</p>;
}
