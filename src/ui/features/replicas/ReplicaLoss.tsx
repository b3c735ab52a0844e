import { type VmRow } from '../../../health/site/vms.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

/** Below the protection of a replicated VM. A part of its own, since it changes every few seconds. */
export function ReplicaLoss({ row: { uuid, live, shown } }: { row: VmRow }) {
  const text = useConsole((state) => {
    const { lossS, copying } =
      state.sections.replicas[shown.host.id]?.sent.find((each) => each.uuid === uuid) ?? {};
    return lossS === undefined ? copying && texts.copying(copying.to, copying.share) : texts.wouldLose(lossS);
  });
  return live && text !== undefined ? <div className="mm-because">{text}</div> : null;
}
