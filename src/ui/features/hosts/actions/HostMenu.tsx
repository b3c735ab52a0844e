import { useState } from 'react';
import type { HostPowerAction } from '../../../../contract/console-api/calls/clusterCalls.ts';
import { siteAbilities } from '../../../../health/site/abilities.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { ActionMenu, type ActionMenuItem } from '../../../components/ActionMenu.tsx';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../../components/useAction.ts';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectFormerCluster } from '../../../store/selectors/formerMember.ts';
import { ChangeDialog } from '../../deploy/change/ChangeDialog.tsx';
import { texts } from '../texts/index.ts';
import { canConnect, canDisconnect } from './canConnect.ts';
import { HostPowerDialog } from './HostPowerDialog.tsx';

const words = texts.actions;

interface HostMenuProps {
  host: HostIdentity;
  cluster: Cluster | null;
  /** True on the page of the host, which has a separate button for connecting. */
  onPage?: boolean;
}

type Dialog = HostPowerAction | 'remove-from-cluster' | 'remove-from-console';

/** All actions on a host as a whole. Minime does not change a cluster that it did not deploy. */
export function HostMenu({ host, cluster, onPage = false }: HostMenuProps) {
  const call = useCall();
  const [dialog, setDialog] = useState<Dialog | null>(null);
  const connect = useAction(() => call('hosts.connect', { hostId: host.id }));
  const disconnect = useAction(() => call('hosts.disconnect', { hostId: host.id }));
  const sync = useAction(() => call('hosts.sync', { hostId: host.id }));
  const error = connect.error ?? disconnect.error ?? sync.error;
  const close = () => setDialog(null);
  const { hostActions, hasQuorum } = siteAbilities(cluster);
  const clusterId = cluster?.id ?? null;
  const former = useConsole((state) => selectFormerCluster(state, host.id));
  const leaves = cluster === null || hostActions.includes('leave') ? (cluster ?? former) : null;
  const nodeName = useConsole((state) => state.entries[host.id]?.pinned?.nodeName);
  const live = host.freshness === 'live';
  const item = (isOffered: boolean, offered: ActionMenuItem) => (isOffered ? [offered] : []);
  const asks = (label: string, what: Dialog, isDanger = false) => ({
    label,
    isDanger,
    onClick: () => setDialog(what),
  });
  const items = [
    ...item(!onPage && canConnect(host), { label: words.connect, onClick: () => void connect.run() }),
    ...item(live && hostActions.includes('sync'), { label: words.sync, onClick: () => void sync.run() }),
    ...item(live && clusterId !== null, asks(words.reboot, 'reboot')),
    ...item(live && clusterId !== null, asks(words.shutDown, 'shut-down', true)),
    ...item(canDisconnect(host), { label: words.disconnect, onClick: () => void disconnect.run() }),
    ...item(typeof leaves?.id === 'string', asks(words.removeFromCluster, 'remove-from-cluster', true)),
    asks(words.removeFromConsole, 'remove-from-console'),
  ];
  return (
    <>
      <ActionMenu
        label={onPage ? undefined : words.menuOf(host.name)}
        text={onPage ? words.menu : undefined}
        items={items}
      />
      {error === null ? null : <ErrorNotice error={error} />}
      {dialog === 'remove-from-console' ? (
        <RemoveFromConsoleDialog
          host={host}
          inCluster={hasQuorum}
          close={close}
          removed={onPage ? () => navigate({ screen: 'start' }) : undefined}
        />
      ) : null}
      {dialog === 'remove-from-cluster' && typeof leaves?.id === 'string' ? (
        <ChangeDialog
          kind="removeHost"
          clusterId={leaves.id}
          node={cluster === null ? (nodeName ?? host.name) : host.name}
          close={close}
        />
      ) : null}
      {cluster !== null && clusterId !== null && (dialog === 'reboot' || dialog === 'shut-down') ? (
        <HostPowerDialog
          host={host}
          clusterKey={cluster.key}
          clusterId={clusterId}
          action={dialog}
          close={close}
        />
      ) : null}
    </>
  );
}

interface RemoveFromConsoleDialogProps {
  host: HostIdentity;
  inCluster: boolean;
  close: () => void;
  /** Called after the removal, so that a page about this host can close. */
  removed?: (() => void) | undefined;
}

/** Removes a host from the inventory. Says that this does not affect the host itself. */
function RemoveFromConsoleDialog({ host, inCluster, close, removed }: RemoveFromConsoleDialogProps) {
  const call = useCall();
  const remove = async () => {
    await call('hosts.remove', { hostId: host.id });
    removed?.();
  };
  return (
    <ActionDialog
      title={words.removeTitle(host.name)}
      action={words.removeFromConsole}
      perform={remove}
      close={close}
    >
      <p>{words.removed}</p>
      {inCluster ? <p>{words.staysInCluster}</p> : null}
    </ActionDialog>
  );
}
