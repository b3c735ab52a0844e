import { useState } from 'react';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { ConfirmByTyping } from '../../../components/dialogs/ConfirmByTyping.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { ReplicasStay } from './ReplicasStay.tsx';

const words = texts.shrink;

export function ShrinkDialog({
  cluster,
  clusterId,
  close,
}: {
  cluster: Cluster;
  clusterId: string;
  close: () => void;
}) {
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
      expectedIs={texts.removal.clusterName}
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
      <ReplicasStay clusterId={clusterId} />
    </ConfirmByTyping>
  );
}
