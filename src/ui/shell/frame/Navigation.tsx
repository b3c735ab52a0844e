import { Nav, NavExpandable, NavItem, NavList } from '@patternfly/react-core';
import { useState } from 'react';
import { useShallow } from 'zustand/react/shallow';
import { clusterHealth, selectConcerns } from '../../../health/problems/concerns.ts';
import type { Health } from '../../../health/problems/problems.ts';
import { selectClusters, selectFreeHosts } from '../../../health/site/clusters.ts';
import { hasEsxiHosts } from '../../../health/site/vmware.ts';
import { StatusIcon } from '../../components/status/Status.tsx';
import { useHasDeployment } from '../../features/deploy/DeployContext.tsx';
import { EmbeddedClusterLabel } from '../../features/embedded/EmbeddedLabel.tsx';
import { useHasDraft } from '../../features/priorities/PrioritiesContext.tsx';
import { healthTone, healthWord } from '../../features/problems/health.ts';
import { type ClusterTab, type Route, routeHref } from '../../routes/routes.ts';
import { tabsOf } from '../../routes/site.ts';
import { useRoute } from '../../routes/useRoute.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { selectEmbeddedClusters } from '../../store/selectors/embedded.ts';
import type { ConsoleState } from '../../store/state.ts';
import { texts } from '../texts.ts';
import { currentCluster } from './currentCluster.ts';

const words = texts.navigation;

/** If there are more clusters than this, all are collapsed except the open one. */
const OPEN_CLUSTERS = 3;

const selectKeys = (state: ConsoleState): string[] => selectClusters(state).map(({ key }) => key);

/**
 * Reads no state that changes often: PatternFly's list calls getComputedStyle on each render, which forces
 * the browser to style the page at once.
 */
export function Navigation() {
  const keys = useConsole(useShallow(selectKeys));
  const freeHosts = useConsole((state) => selectFreeHosts(state).length);
  // Shown here while it starts or after it failed. Otherwise it appears among the clusters.
  const embeddedAlone = useConsole(
    (state) => state.embedded !== null && selectEmbeddedClusters(state).length === 0,
  );
  const route = useRoute();
  const here = useConsole((state) => currentCluster(route, selectClusters(state)));
  const hasDeployment = useHasDeployment();
  // Deployed once, a cluster runs for years. The search always offers it.
  const canDeploy = freeHosts > 0 || keys.length === 0 || hasDeployment;
  const onFreeHosts = route.screen === 'hosts' || ('hostId' in route && here === null);
  return (
    <Nav aria-label={words.label} className="mm-nav">
      <NavList>
        {keys.length > 1 ? (
          <Item to={{ screen: 'start' }} label={words.allClusters} isActive={route.screen === 'start'} />
        ) : null}
        {keys.map((key) => (
          <ClusterBranch
            key={key}
            clusterKey={key}
            route={route}
            isHere={here === key}
            startOpen={keys.length <= OPEN_CLUSTERS}
          />
        ))}
        <Item
          to={{ screen: 'hosts' }}
          label={keys.length === 0 ? words.hostsOnly : words.freeHosts}
          detail={freeHosts === 0 ? '' : String(freeHosts)}
          isActive={onFreeHosts}
        />
        {embeddedAlone ? (
          <Item to={{ screen: 'embedded' }} label={words.embedded} isActive={route.screen === 'embedded'} />
        ) : null}
        {canDeploy || route.screen === 'deploy' ? (
          <Item to={{ screen: 'deploy' }} label={words.deploy} isActive={route.screen === 'deploy'} />
        ) : null}
        <Item
          to={{ screen: 'activity', operationId: null }}
          label={words.activity}
          isActive={route.screen === 'activity'}
        />
        <Item to={{ screen: 'settings' }} label={words.settings} isActive={route.screen === 'settings'} />
      </NavList>
    </Nav>
  );
}

/** The tab of the cluster that a screen belongs to. */
const tabOfScreen: Partial<Record<Route['screen'], ClusterTab>> = {
  host: 'hosts',
  'host-log': 'hosts',
  'host-terminal': 'hosts',
  'vmware-host': 'hosts',
  update: 'hosts',
  vm: 'vms',
  'vm-view': 'vms',
  'restore-points': 'backups',
  report: 'backups',
  failover: 'history',
};

const tabOf = (route: Route): ClusterTab | undefined =>
  route.screen === 'cluster' ? route.tab : tabOfScreen[route.screen];

interface ClusterBranchProps {
  clusterKey: string;
  route: Route;
  isHere: boolean;
  startOpen: boolean;
}

function healthOfCluster(state: ConsoleState, key: string): Health {
  const cluster = selectClusters(state).find((one) => one.key === key);
  return cluster === undefined ? 'unknown' : clusterHealth(cluster, selectConcerns(state));
}

function ClusterBranch({ clusterKey, route, isHere, startOpen }: ClusterBranchProps) {
  const [open, setOpen] = useState(startOpen);
  const name = useConsole((state) => selectClusters(state).find(({ key }) => key === clusterKey)?.name ?? '');
  const health = useConsole((state) => healthOfCluster(state, clusterKey));
  const hasDraft = useHasDraft(clusterKey);
  const tabs = useConsole(
    useShallow((state: ConsoleState) =>
      selectClusters(state).flatMap((one) =>
        one.key === clusterKey ? tabsOf(one, hasEsxiHosts(state, clusterKey)) : [],
      ),
    ),
  );
  return (
    <NavExpandable
      title={
        <span className="mm-nav-cluster">
          <StatusIcon tone={healthTone[health]} label={healthWord[health]} /> {name}
          {/* No label if the name already says "embedded". */}
          {name.startsWith('embedded') ? null : <EmbeddedClusterLabel clusterKey={clusterKey} />}
        </span>
      }
      srText={words.cluster(name)}
      isExpanded={open || isHere}
      isActive={isHere}
      onExpand={(_event, expand) => setOpen(expand)}
    >
      {tabs.map((tab) => (
        <Item
          key={tab}
          to={{ screen: 'cluster', key: clusterKey, tab }}
          label={words.tabs[tab]}
          detail={tab === 'priorities' && hasDraft ? words.draft : ''}
          isActive={isHere && tabOf(route) === tab}
        />
      ))}
    </NavExpandable>
  );
}

function Item(props: { to: Route; label: string; detail?: string; isActive: boolean }) {
  return (
    <NavItem isActive={props.isActive} to={routeHref(props.to)}>
      {props.label}
      {props.detail === undefined || props.detail === '' ? null : (
        <span className="mm-nav-detail">{props.detail}</span>
      )}
    </NavItem>
  );
}
