import { Spinner } from '@patternfly/react-core';
import type { PointView } from '../../../../contract/backups/backupWork.ts';
import { ViewDialog } from '../../../components/dialogs/ViewDialog.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { texts } from '../texts/index.ts';
import { type PointsOfVm, useScreen } from './timeline/useScreen.ts';

const words = texts.bootScreen;

interface ScreenDialogProps {
  vm: string;
  point: PointView;
  of: PointsOfVm;
  close: () => void;
}

/** The screen of a VM at the end of the test boot of a restore point. */
export function ScreenDialog({ vm, point, of, close }: ScreenDialogProps) {
  const now = useNow();
  const { picture, error } = useScreen(of, point.name);
  return (
    <ViewDialog
      title={words.title(vm, momentWord(point.at, now), momentWord(point.boot?.at ?? 0, now))}
      description={point.boot?.text}
      close={close}
    >
      {error === null ? null : <ErrorNotice error={error} />}
      {picture === null && error === null ? <Spinner aria-label={words.reading} /> : null}
      {picture === null ? null : <img className="mm-guest-screen" src={picture} alt={words.picture(vm)} />}
    </ViewDialog>
  );
}
