import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { HostIdentity } from '../../../store/selectors/hosts.ts';
import { EnterMaintenanceDialog } from '../EnterMaintenanceDialog.tsx';
import { texts } from '../texts/index.ts';
import { useMaintenance } from '../useMaintenance.ts';
import { LeaveMaintenanceDialog } from './LeaveMaintenanceDialog.tsx';

interface MaintenanceButtonProps {
  host: HostIdentity;
  clusterKey: string;
  clusterId: string;
}

/** Enters or leaves maintenance, while the host is connected. */
export function MaintenanceButton({ host, clusterKey, clusterId }: MaintenanceButtonProps) {
  const since = useMaintenance(clusterKey, host.name);
  /** Stays as it was opened: another admin may enter or leave maintenance meanwhile. */
  const [open, setOpen] = useState<'enter' | 'leave' | null>(null);
  // An open dialog keeps what the admin has entered, also if the link to the host drops for a moment.
  if (host.freshness !== 'live' && open === null) return null;
  const dialog = { host, clusterId, close: () => setOpen(null) };
  return (
    <>
      <Button
        variant={since === null ? 'secondary' : 'primary'}
        onClick={() => setOpen(since === null ? 'enter' : 'leave')}
      >
        {since === null ? texts.maintenance.enter : texts.maintenance.leave}
      </Button>
      {open === 'enter' ? <EnterMaintenanceDialog {...dialog} clusterKey={clusterKey} /> : null}
      {open === 'leave' ? <LeaveMaintenanceDialog {...dialog} /> : null}
    </>
  );
}
