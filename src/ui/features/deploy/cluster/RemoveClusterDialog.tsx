import { siteAbilities } from '../../../../health/site/abilities.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { ConfirmByTyping } from '../../../components/dialogs/ConfirmByTyping.tsx';
import { type ClusterDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { ReplicasStay } from './ReplicasStay.tsx';

const words = texts.removal;

export function RemoveClusterDialog({ cluster, clusterId, close }: ClusterDialogProps) {
  const call = useCall();
  const own = words[siteAbilities(cluster).noun];
  const absent = cluster.hosts.filter(({ host }) => host?.freshness !== 'live').map(({ name }) => name);
  const esxi = useConsole((state) => selectVmware(state)[cluster.key]?.hosts) ?? [];
  const silent = esxi.filter(({ live }) => !live).map(({ name }) => name);
  const remove = async () => {
    const { operationId } = await call('deploy.removeCluster', { clusterId, confirm: cluster.name });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={own.title(cluster.name)}
      expected={cluster.name}
      expectedIs={own.name}
      action={own.action}
      perform={remove}
      close={close}
    >
      <p>
        {own.what(cluster.hosts.length)} <strong>{own.loss}</strong>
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
