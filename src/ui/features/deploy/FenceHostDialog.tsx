import { ConfirmByTyping } from '../../components/dialogs/ConfirmByTyping.tsx';
import { navigate } from '../../routes/useRoute.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts/index.ts';

const words = texts.fenceHost;

interface FenceHostDialogProps {
  clusterId: string;
  host: string;
  close: () => void;
}

/** Resets a host that is up but does not answer, then shows the progress. */
export function FenceHostDialog({ clusterId, host, close }: FenceHostDialogProps) {
  const call = useCall();
  const fence = async () => {
    const { operationId } = await call('deploy.fenceTest', { clusterId, target: host, confirm: host });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={words.title(host)}
      expected={host}
      expectedIs={words.expected}
      action={texts.fenceTest.action(host)}
      perform={fence}
      close={close}
    >
      <p>
        {words.what(host)} <strong>{words.cutOff}</strong> {words.restart}
      </p>
    </ConfirmByTyping>
  );
}
