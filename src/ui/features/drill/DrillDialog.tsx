import { ConfirmByTyping } from '../../components/dialogs/ConfirmByTyping.tsx';

import { navigate } from '../../routes/useRoute.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.confirm;

interface DrillDialogProps {
  clusterId: string;
  target: string;
  /** Number of VMs that run on the host. */
  vms: number;
  isEsxi: boolean;
  close: () => void;
}

export function DrillDialog({ clusterId, target, vms, isEsxi, close }: DrillDialogProps) {
  const call = useCall();
  const begin = async () => {
    const { operationId } = await call('drill.run', { clusterId, target, confirm: target });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={words.title(target)}
      expected={target}
      expectedIs={words.expected}
      action={words.action(target)}
      perform={begin}
      close={close}
    >
      <p>
        {words.real} <strong>{(isEsxi ? texts.esxi : words).reset(target)}</strong> {words.vms(vms)}
      </p>
      <p>{(isEsxi ? texts.esxi : words).then}</p>
    </ConfirmByTyping>
  );
}
