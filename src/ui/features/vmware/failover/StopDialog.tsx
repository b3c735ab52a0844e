import { useState } from 'react';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { type VmwareHostDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { stop as words } from '../texts/failover.ts';

/** Begins the planned stop of a host, or ends it. */
export function StopDialog({ clusterId, host: { name, known }, close }: VmwareHostDialogProps) {
  const call = useCall();
  // The button must not turn into its opposite if another admin is faster.
  const [stopped] = useState(known.stopped === undefined);
  return (
    <ActionDialog
      title={words.title(name, stopped)}
      action={words.action(stopped)}
      perform={() => call('vmware.planStop', { clusterId, name, stopped })}
      close={close}
    >
      <p>{words.meaning(stopped)}</p>
    </ActionDialog>
  );
}
