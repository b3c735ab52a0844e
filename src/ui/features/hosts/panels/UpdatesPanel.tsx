import type { HostUpdates } from '../../../../contract/host-api/hostUpdates.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { Command } from '../../../components/Command.tsx';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { HostPowerDialog } from '../actions/HostPowerDialog.tsx';
import { texts } from '../texts/index.ts';

const words = texts.updates;

interface UpdatesPanelProps {
  host: HostIdentity;
  cluster: Cluster | null;
}

/** Pending updates of a host, and how to install them. Empty if Minime cannot find out. */
export function UpdatesPanel({ host, cluster }: UpdatesPanelProps) {
  const call = useCall();
  const isLive = !host.embedded && host.freshness === 'live';
  const bootedAt = useConsole((state) => state.sections.system[host.id]?.bootedAt);
  const { answer, error } = useAnswer(
    () => (isLive ? call('hosts.updates', { hostId: host.id }) : undefined),
    `${bootedAt} ${isLive}`,
  );
  const updates = answer?.updates ?? null;
  if (updates === null && error === null) return null;
  return (
    <Panel title={words.title}>
      {error === null ? null : <ErrorNotice error={error} />}
      {updates === null ? null : <Found updates={updates} host={host} cluster={cluster} />}
    </Panel>
  );
}

function Found({ updates, host, cluster }: UpdatesPanelProps & { updates: HostUpdates }) {
  const { packages, security, listedAt, needsReboot, command } = updates;
  const clusterId = cluster?.id ?? null;
  return (
    <div className="mm-stack">
      <div>
        <Status tone={packages === 0 ? 'ok' : security > 0 ? 'warning' : 'info'}>
          {words.packages(packages, security)}
        </Status>
        {listedAt === undefined ? null : (
          <div className="mm-dim">
            <Age at={listedAt} prefix={words.listed} />
          </div>
        )}
      </div>
      {packages === 0 ? null : (
        <div>
          {(cluster?.hosts.length ?? 0) < 2 ? words.install : words.installInCluster(host.name)}{' '}
          <Command text={command} />
        </div>
      )}
      {needsReboot ? (
        <div className="mm-bar">
          <Status tone="warning">{words.needsReboot}</Status>
          {cluster && clusterId && (
            <DialogButton text={words.reboot} size="sm" isOffered={host.freshness === 'live'}>
              {(close) => (
                <HostPowerDialog
                  host={host}
                  clusterKey={cluster.key}
                  clusterId={clusterId}
                  action="reboot"
                  close={close}
                />
              )}
            </DialogButton>
          )}
        </div>
      ) : null}
    </div>
  );
}
