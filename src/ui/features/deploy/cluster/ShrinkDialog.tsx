import { useState } from 'react';
import { ConfirmByTyping } from '../../../components/dialogs/ConfirmByTyping.tsx';
import { type ClusterDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { ReplicasStay } from './ReplicasStay.tsx';
import { VmsLeftAlone } from './VmsLeftAlone.tsx';

const words = texts.shrink;

export function ShrinkDialog({ cluster, clusterId, close }: ClusterDialogProps) {
  const call = useCall();
  const [node, setNode] = useState(cluster.hosts.find(({ host }) => host?.freshness === 'live')?.name ?? '');
  const shrink = async () => {
    const { operationId } = await call('deploy.shrink', { clusterId, node, confirm: cluster.name });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={words.title(cluster.name)}
      expected={cluster.name}
      expectedIs={texts.removal.cluster.name}
      action={words.action}
      perform={shrink}
      close={close}
    >
      <SelectField
        label={words.host}
        value={node}
        options={cluster.hosts.map(({ name }) => name)}
        onChange={setNode}
      />
      <p>
        {words.what(node)} <strong>{words.loss}</strong>
      </p>
      <VmsLeftAlone clusterId={clusterId} isLeaving={(host) => host !== node} />
      <ReplicasStay clusterId={clusterId} />
    </ConfirmByTyping>
  );
}
