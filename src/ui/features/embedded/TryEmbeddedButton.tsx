import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { StartEmbeddedDialog } from './StartEmbeddedDialog.tsx';
import { texts } from './texts.ts';

/** Shown where there is nothing else to look at. Empty once there is an embedded cluster. */
export const TryEmbeddedButton = () => (
  <DialogButton text={texts.start.title} isOffered={useConsole((state) => state.embedded === null)}>
    {(close) => <StartEmbeddedDialog close={close} />}
  </DialogButton>
);
