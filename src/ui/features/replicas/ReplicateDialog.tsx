import { useState } from 'react';
import { leastLossS, noReplicas, shortestIntervalS, usualLossS } from '../../../contract/vm/replicas.ts';
import { type Cluster } from '../../../health/site/clusters.ts';
import { type VmRow } from '../../../health/site/vms.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { HostSelect } from '../../components/fields/HostSelect.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';
import { useReplicas } from './useReplicas.ts';

const words = texts.set;

interface ReplicateDialogProps {
  cluster: Cluster;
  rows: readonly VmRow[];
  close: () => void;
}

const problemOf = (text: string, least: number, most: number): string | undefined =>
  /^\d+$/.test(text.trim()) && Number(text) >= least && Number(text) <= most
    ? undefined
    : words.range(least, most);

export function ReplicateDialog({ cluster, rows, close }: ReplicateDialogProps) {
  const call = useCall();
  const settings = useReplicas(cluster.key)[0]?.settings ?? noReplicas;
  const before = settings.vms[rows[0]?.uuid ?? ''];
  const [every, setEvery] = useState(String(before?.intervalS ?? shortestIntervalS));
  const [typedLoss, setLoss] = useState(before?.mostLossS.toString());
  const [peer, setPeer] = useState(before?.peer ?? '');
  const [limit, setLimit] = useState(String(settings.limit));
  const intervalS = Number(every) || shortestIntervalS;
  const loss = typedLoss ?? String(usualLossS(intervalS));
  const problems = [
    problemOf(every, shortestIntervalS, 86_400),
    problemOf(loss, leastLossS(intervalS), 2_592_000),
    problemOf(limit, 0, 100_000),
  ];
  const submit = async () => {
    if (problems.some(Boolean)) return false;
    const wish = { intervalS, mostLossS: Number(loss), peer: peer || undefined };
    await call('replica.set', {
      clusterId: cluster.id ?? '',
      node: cluster.viewFrom.name,
      limit: Number(limit),
      vms: Object.fromEntries(rows.map(({ uuid, name }) => [uuid, { ...wish, name }])),
    });
    return true;
  };
  const others = cluster.view.members
    .map(({ name }) => name)
    .filter((name) => rows.some(({ shown }) => shown.host.name !== name));
  return (
    <FormDialog
      title={words.title(rows.map(({ name }) => name))}
      description={words.meaning}
      action={before === undefined ? words.action : words.save}
      submit={submit}
      close={close}
    >
      <TextField label={words.interval} value={every} problem={problems[0]} onChange={setEvery} />
      <TextField
        label={words.mostLoss}
        help={words.mostLossHelp}
        value={loss}
        problem={problems[1]}
        onChange={setLoss}
      />
      <HostSelect label={words.peer} none={words.anyPeer} hosts={others} value={peer} onChange={setPeer} />
      <TextField
        label={words.limit}
        help={words.limitHelp}
        value={limit}
        problem={problems[2]}
        onChange={setLimit}
      />
    </FormDialog>
  );
}
