import { Status } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';
import { useReplicas } from './useReplicas.ts';

/** Says that the VM's replica would outlive its storage, if it has one that could start. */
export function ReplicaAsWayOut({ clusterKey, uuid }: { clusterKey: string; uuid: string }) {
  const sections = useReplicas(clusterKey);
  const sent = sections.flatMap((each) => each.sent).find((each) => each.uuid === uuid);
  if (sent?.peer === undefined || sent.lossS === undefined) return null;
  return <Status tone="ok">{texts.wayOut(sent.peer, sent.lossS)}</Status>;
}
