import { wouldRestart } from '../../../../health/restart/restart.ts';
import { Status } from '../../../components/status/Status.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../../replicas/texts.ts';
import { type ShownVm } from '../rows/shownVm.ts';

/** Whether the VM would restart on another host. Only this part is drawn again when its replica ages. */
export function Protection({ row, hasWord = true }: { row: ShownVm; hasWord?: boolean }) {
  const { protection, uuid, live, reporterId } = row;
  const sent = useConsole((state) =>
    state.sections.replicas[reporterId]?.sent.find((each) => each.uuid === uuid),
  );
  const { lossS, copying, error, warnings = [] } = (live && sent) || {};
  const lossText = wouldRestart(row.restart) ? texts.wouldLose : texts.behind;
  const lines = [
    protection.because,
    lossS === undefined ? copying && texts.copying(copying.to, copying.share) : lossText(lossS),
    error?.kind === 'busy' ? undefined : error?.message,
    ...warnings,
  ];
  return (
    <>
      {hasWord && <Status tone={protection.tone}>{protection.word}</Status>}
      {lines.filter(Boolean).map((line, position) => (
        <div key={position} className="mm-because">
          {line}
        </div>
      ))}
    </>
  );
}
