import { FormGroup, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useId, useState } from 'react';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { ConfirmByTyping } from '../../../components/dialogs/ConfirmByTyping.tsx';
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
  const id = useId();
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
      <FormGroup label={words.host} fieldId={id}>
        <FormSelect id={id} value={node} onChange={(_event, value) => setNode(value)}>
          {cluster.hosts.map(({ name }) => (
            <FormSelectOption key={name} value={name} label={name} />
          ))}
        </FormSelect>
      </FormGroup>
      <p>
        {words.what(node)} <strong>{words.loss}</strong>
      </p>
      <ReplicasStay clusterId={clusterId} />
    </ConfirmByTyping>
  );
}
