import { useReplicas } from '../../replicas/useReplicas.ts';
import { texts } from '../texts/index.ts';

/** Before hosts leave a cluster. Minime deletes no replica then, since it may be all that is left of a VM. */
export function ReplicasStay({ clusterId, node }: { clusterId: string; node?: string }) {
  const names = useReplicas(clusterId)
    .filter(({ host }) => host === (node ?? host))
    .flatMap(({ held }) => held.map(({ name }) => name));
  return names.length === 0 ? null : <p>{texts.removal.replicas(names)}</p>;
}
