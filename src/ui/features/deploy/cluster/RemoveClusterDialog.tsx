import type { Cluster } from '../../../../health/site/clusters.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { ConfirmByTyping } from '../../../components/dialogs/ConfirmByTyping.tsx';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { ReplicasStay } from './ReplicasStay.tsx';

const words = texts.removal;

interface RemoveClusterDialogProps {
  cluster: Cluster;
  clusterId: string;
  close: () => void;
}

export function RemoveClusterDialog({ cluster, clusterId, close }: RemoveClusterDialogProps) {
  const call = useCall();
  const isAlone = cluster.view.alone === true;
  const absent = cluster.hosts.filter(({ host }) => host?.freshness !== 'live').map(({ name }) => name);
  const esxi = useConsole((state) => selectVmware(state)[cluster.key]?.hosts) ?? [];
  const silent = esxi.filter(({ live }) => !live).map(({ name }) => name);
  const remove = async () => {
    const { operationId } = await call('deploy.removeCluster', { clusterId, confirm: cluster.name });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={(isAlone ? words.aloneTitle : words.clusterTitle)(cluster.name)}
      expected={cluster.name}
      expectedIs={isAlone ? words.hostName : words.clusterName}
      action={isAlone ? texts.actions.removeAlone : words.clusterAction}
      perform={remove}
      close={close}
    >
      <p>
        {isAlone ? words.alone : words.cluster(cluster.hosts.length)}{' '}
        <strong>{isAlone ? words.aloneLoss : words.unprotected}</strong>
      </p>
      {absent.length === 0 ? null : (
        <p>
          <strong>{words.absent(absent)}</strong> {words.absentHint}
        </p>
      )}
      {esxi.length === 0 ? null : (
        <p>
          {words.esxi(esxi.map(({ name }) => name))}{' '}
          {esxi.some(({ known }) => known.protected) ? <strong>{words.esxiProtected}</strong> : null}
        </p>
      )}
      {silent.length === 0 ? null : (
        <p>
          <strong>{words.esxiSilent(silent)}</strong> {words.esxiSilentHint}
        </p>
      )}
      <ReplicasStay clusterId={clusterId} />
    </ConfirmByTyping>
  );
}
