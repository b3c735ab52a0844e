import { Bullseye, Button, Spinner } from '@patternfly/react-core';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Age } from '../../components/time/Age.tsx';
import { routeHref } from '../../routes/routes.ts';
import { kindOf } from '../../routes/site.ts';
import type { PolicyInForce } from '../../store/selectors/policy.ts';
import { PrioritiesBody } from './PrioritiesBody.tsx';
import { texts } from './texts/screen.ts';
import { usePriorities } from './usePriorities.ts';

/**
 * The restart order, thresholds and rules of a cluster, beside a forecast of what they mean if hosts fail.
 */
export function PrioritiesScreen({ cluster }: { cluster: Cluster }) {
  const priorities = usePriorities(cluster);
  const title = texts.title(cluster.name);
  if (cluster.id === null) {
    return (
      <Screen title={title} context={kindOf(cluster)}>
        <Nothing title={texts.notDeployed}>{texts.notDeployedBody}</Nothing>
      </Screen>
    );
  }
  if (priorities === null) {
    return (
      <Screen title={title} context={kindOf(cluster)}>
        <Waiting cluster={cluster} />
      </Screen>
    );
  }
  return (
    <PrioritiesBody
      cluster={cluster}
      priorities={priorities}
      title={title}
      status={<Revision inForce={priorities.inForce} />}
    />
  );
}

function Waiting({ cluster }: { cluster: Cluster }) {
  if (cluster.viewFrom.freshness === 'live') {
    return (
      <Bullseye>
        <Spinner aria-label={texts.reading} />
      </Bullseye>
    );
  }
  return (
    <Nothing
      title={texts.notReachable}
      actions={
        <Button
          variant="link"
          component="a"
          href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'hosts' })}
        >
          {texts.notReachableAction}
        </Button>
      }
    >
      {texts.notReachableBody}
    </Nothing>
  );
}

function Revision({ inForce }: { inForce: PolicyInForce }) {
  const { initial, policy, section, live, from } = inForce;
  const { revision } = policy;
  return (
    <span className="mm-dim">
      {initial ? (
        texts.defaults
      ) : (
        <>
          {section.editedBy === undefined
            ? texts.revision(revision)
            : texts.revisionBy(revision, section.editedBy)}
          {section.editedAt === undefined ? null : (
            <>
              , <Age at={section.editedAt} />
            </>
          )}
        </>
      )}{' '}
      {live || inForce.isPaused ? null : <StaleBadge since={from.staleSince} />}
    </span>
  );
}
