import { Bullseye, Spinner } from '@patternfly/react-core';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Age } from '../../components/time/Age.tsx';
import { kindOf } from '../../routes/site.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { type PolicyInForce, selectPolicies } from '../../store/selectors/policy.ts';
import { NotificationsForm } from './NotificationsForm.tsx';
import { texts } from './texts.ts';

/** How the hosts notify admins of failovers while no console is open. */
export function NotificationsScreen({ cluster }: { cluster: Cluster }) {
  const inForce = useConsole((state) => selectPolicies(state)[cluster.key]);
  return (
    <Screen
      title={texts.title(cluster.name)}
      context={kindOf(cluster)}
      status={inForce === undefined ? null : <Edited inForce={inForce} />}
    >
      <Body cluster={cluster} inForce={inForce} />
    </Screen>
  );
}

function Body({ cluster, inForce }: { cluster: Cluster; inForce: PolicyInForce | undefined }) {
  if (cluster.id === null) {
    return <Nothing title={texts.notManaged}>{texts.notManagedHint}</Nothing>;
  }
  if (inForce === undefined) {
    return cluster.viewFrom.freshness === 'live' ? (
      <Bullseye>
        <Spinner aria-label={texts.reading} />
      </Bullseye>
    ) : (
      <Nothing title={texts.unreachable}>{texts.unreachableHint}</Nothing>
    );
  }
  const view = inForce.section.notifications;
  if (view === undefined) {
    return <Nothing title={texts.outdated}>{texts.outdatedHint}</Nothing>;
  }
  return <NotificationsForm clusterId={cluster.id} view={view} live={inForce.live || inForce.isPaused} />;
}

function Edited({ inForce: { section, live, isPaused, from } }: { inForce: PolicyInForce }) {
  const { editedAt, editedBy } = section.notifications ?? {};
  return (
    <span className="mm-dim">
      {editedAt === undefined ? (
        texts.notConfigured
      ) : (
        <>
          {texts.setBy(editedBy ?? '')}, <Age at={editedAt} />
        </>
      )}{' '}
      {live || isPaused ? null : <StaleBadge since={from.staleSince} />}
    </span>
  );
}
