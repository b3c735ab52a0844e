import { useState } from 'react';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';

const words = texts.maintenance;

interface LeaveMaintenanceDialogProps {
  host: HostIdentity;
  clusterId: string;
  close: () => void;
}

export function LeaveMaintenanceDialog({ host, clusterId, close }: LeaveMaintenanceDialogProps) {
  const call = useCall();
  const away = useConsole((state) => state.sections.failover[host.id]?.movedAway);
  const [bringHome, setBringHome] = useState(true);
  return (
    <ActionDialog
      title={words.leaveTitle(host.name)}
      action={words.leave}
      perform={() =>
        call('maintenance.leave', {
          clusterId,
          node: host.name,
          bringHome: bringHome && away?.length !== 0,
        })
      }
      close={close}
    >
      <p>{words.leaving(host.name)}</p>
      {away?.length === 0 ? (
        <p className="mm-dim">{words.noneAway}</p>
      ) : (
        <Checkbox
          label={words.bringHome(away?.length)}
          description={words.bringHomeHint}
          isChecked={bringHome}
          onChange={setBringHome}
        />
      )}
    </ActionDialog>
  );
}
