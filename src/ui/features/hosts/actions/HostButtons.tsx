import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { siteAbilities } from '../../../../health/site/abilities.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { UpdateLink } from '../../updates/UpdateLink.tsx';
import { EnterMaintenanceDialog } from '../EnterMaintenanceDialog.tsx';
import { texts } from '../texts/index.ts';
import { useMaintenance } from '../useMaintenance.ts';
import { canConnect } from './canConnect.ts';
import { HostMenu } from './HostMenu.tsx';
import { LeaveMaintenanceDialog } from './LeaveMaintenanceDialog.tsx';

/** The most important actions at the moment, at the top of a host's page. All others are in the menu. */
export function HostButtons({ host, cluster }: { host: HostIdentity; cluster: Cluster | null }) {
  return (
    <>
      {canConnect(host) ? <ConnectButton hostId={host.id} /> : null}
      {typeof cluster?.id === 'string' && siteAbilities(cluster).hostActions.includes('maintenance') && (
        <MaintenanceButton host={host} clusterKey={cluster.key} clusterId={cluster.id} />
      )}
      {cluster !== null && siteAbilities(cluster).hostActions.includes('update') && (
        <UpdateLink cluster={cluster} />
      )}
      <HostMenu host={host} cluster={cluster} onPage />
    </>
  );
}

function ConnectButton({ hostId }: { hostId: string }) {
  const call = useCall();
  const { run, pending, error } = useAction(() => call('hosts.connect', { hostId }));
  return (
    <>
      <Button variant="primary" isLoading={pending} onClick={() => void run()}>
        {texts.actions.connect}
      </Button>
      {error === null ? null : <ErrorNotice error={error} />}
    </>
  );
}

interface MaintenanceButtonProps {
  host: HostIdentity;
  clusterKey: string;
  clusterId: string;
}

/** Enters or leaves maintenance, while the host is connected. */
function MaintenanceButton({ host, clusterKey, clusterId }: MaintenanceButtonProps) {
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
