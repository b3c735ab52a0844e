import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { navigate } from '../../routes/useRoute.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.remove;

export function RemoveEmbeddedDialog({ close }: { close: () => void }) {
  const call = useCall();
  const folder = useConsole((state) => state.embedded?.folder ?? null);
  const remove = async () => {
    await call('embedded.remove', {});
    navigate({ screen: 'start' });
  };
  return (
    <ActionDialog title={words.title} action={words.action} isDanger perform={remove} close={close}>
      <p>{words.what}</p>
      {folder === null ? null : (
        <p>
          {words.folder} <span className="mm-code">{folder}</span>
        </p>
      )}
    </ActionDialog>
  );
}
