import { noReplicas, shortestIntervalS } from '../../../contract/vm/replicas.ts';
import { type Cluster } from '../../../health/site/clusters.ts';
import { type VmRow } from '../../../health/site/vms.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';
import { useReplicas } from './useReplicas.ts';
import { useWishFields } from './useWishFields.tsx';

const words = texts.set;

interface ReplicateDialogProps {
  cluster: Cluster;
  rows: readonly VmRow[];
  close: () => void;
}

export function ReplicateDialog({ cluster, rows, close }: ReplicateDialogProps) {
  const call = useCall();
  const settings = useReplicas(cluster.key)[0]?.settings ?? noReplicas;
  const before = settings.vms[rows[0]?.uuid ?? ''];
  const others = cluster.view.members
    .map(({ name }) => name)
    .filter((name) => rows.some(({ shown }) => shown.host.name !== name));
  const { wish, limit, fields } = useWishFields({
    before,
    limit: settings.limit,
    shortestS: shortestIntervalS,
    hosts: others,
    anyHost: words.anyPeer,
  });
  const submit = async () => {
    if (wish === undefined) return false;
    await call('replica.set', {
      clusterId: cluster.id ?? '',
      node: cluster.viewFrom.name,
      limit,
      vms: Object.fromEntries(rows.map(({ uuid, name }) => [uuid, { ...wish, name }])),
    });
    return true;
  };
  return (
    <FormDialog
      title={words.title(rows.map(({ name }) => name))}
      description={words.meaning}
      action={before === undefined ? words.action : words.save}
      submit={submit}
      close={close}
    >
      {fields}
    </FormDialog>
  );
}
