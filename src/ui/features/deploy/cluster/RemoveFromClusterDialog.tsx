import { ConfirmByTyping } from '../../../components/dialogs/ConfirmByTyping.tsx';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { ReplicasStay } from './ReplicasStay.tsx';
import { VmsLeftAlone } from './VmsLeftAlone.tsx';

const words = texts.removal;

interface RemoveFromClusterDialogProps {
  clusterId: string;
  clusterName: string;
  node: string;
  close: () => void;
}

export function RemoveFromClusterDialog({
  clusterId,
  clusterName,
  node,
  close,
}: RemoveFromClusterDialogProps) {
  const call = useCall();
  const remove = async () => {
    const { operationId } = await call('deploy.removeHost', { clusterId, node, confirm: node });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={words.hostTitle(node, clusterName)}
      expected={node}
      expectedIs={words.hostName}
      action={words.hostAction}
      perform={remove}
      close={close}
    >
      <p>
        {words.host(node)} <strong>{words.cluster.loss}</strong>
      </p>
      <VmsLeftAlone clusterId={clusterId} isLeaving={(host) => host === node} />
      <ReplicasStay clusterId={clusterId} node={node} />
    </ConfirmByTyping>
  );
}
