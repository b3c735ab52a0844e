import type { Operation } from '../../../contract/console-api/operation.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { PauseDialog, ResumeDialog } from './PauseDialogs.tsx';
import { texts } from './texts.ts';

/** The way forward after a pause or a resumption was refused: its dialog, in which hosts can be left out. */
export function TryAgain({ operation: { kind, state, clusterName } }: { operation: Operation }) {
  // An operation knows its cluster only by a name, which two may have.
  const [cluster, twin] = useConsole(selectClusters).filter(({ name }) => name === clusterName);
  const clusterId = cluster?.id ?? undefined;
  if (state !== 'failed' || cluster === undefined || clusterId === undefined || twin !== undefined)
    return null;
  if (kind !== 'ha-pause' && kind !== 'ha-resume') return null;
  const Dialog = kind === 'ha-pause' ? PauseDialog : ResumeDialog;
  return (
    <div>
      <DialogButton text={kind === 'ha-pause' ? texts.pause.complete : texts.resume.again} size="sm">
        {(close) => <Dialog cluster={cluster} clusterId={clusterId} close={close} />}
      </DialogButton>
    </div>
  );
}
