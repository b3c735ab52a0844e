import { isWithinLimit } from '../../../../contract/vm/replicas.ts';
import type { EsxiVm } from '../../../../health/site/vmware.ts';
import { Status } from '../../../components/status/Status.tsx';
import { StartFromReplica } from '../../replicas/StartFromReplica.tsx';
import { texts } from '../../replicas/texts.ts';
import { useReplicas } from '../../replicas/useReplicas.ts';
import { places, replica as words } from '../texts/failover.ts';

/** In place of `FailoverCell`, for a VM that is replicated. */
export function ReplicaCell({
  clusterId,
  clusterKey,
  vm: { uuid, replica },
}: {
  clusterId: string;
  clusterKey: string;
  vm: EsxiVm;
}) {
  const {
    copying,
    error,
    warnings = [],
  } = useReplicas(clusterKey)
    .flatMap(({ sent }) => sent)
    .find((each) => each.uuid === uuid) ?? {};
  const { host, lossS, onKvm, isFenced } = replica ?? {};
  const isGood = isWithinLimit(replica);
  return (
    <>
      <Status tone={isGood && (error?.kind ?? 'busy') === 'busy' ? 'ok' : 'warning'}>
        {host === undefined ? words.none : onKvm ? places.kvm(host) : host}
      </Status>
      {[
        lossS === undefined ? undefined : words.loss(lossS, isGood),
        copying && texts.copying(copying.to, copying.share),
        error?.message,
        ...warnings,
      ].flatMap((text) =>
        text === undefined ? (
          []
        ) : (
          <div key={text} className="mm-because">
            {text}
          </div>
        ),
      )}
      {isFenced && <StartFromReplica clusterId={clusterId} clusterKey={clusterKey} uuids={[uuid]} />}
    </>
  );
}
