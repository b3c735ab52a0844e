import { selectClusters } from '../../health/site/clusters.ts';
import { BackupsScreen } from '../features/backups/BackupsScreen.tsx';
import { PointsScreen } from '../features/backups/points/PointsScreen.tsx';
import { DeployScreen } from '../features/deploy/DeployScreen.tsx';
import { DrillScreen } from '../features/drill/DrillScreen.tsx';
import { EmbeddedScreen } from '../features/embedded/EmbeddedScreen.tsx';
import { HistoryScreen } from '../features/history/HistoryScreen.tsx';
import { RecordScreen } from '../features/history/RecordScreen.tsx';
import { HostLogScreen } from '../features/host-log/HostLogScreen.tsx';
import { ClusterHostsScreen } from '../features/hosts/ClusterHostsScreen.tsx';
import { FreeHostsScreen } from '../features/hosts/FreeHostsScreen.tsx';
import { HostScreen } from '../features/hosts/HostScreen.tsx';
import { VmwareHostScreen } from '../features/hosts/VmwareHostScreen.tsx';
import { NotificationsScreen } from '../features/notifications/NotificationsScreen.tsx';
import { ActivityScreen } from '../features/operations/ActivityScreen.tsx';
import { OverviewScreen } from '../features/overview/OverviewScreen.tsx';
import { PrioritiesScreen } from '../features/priorities/PrioritiesScreen.tsx';
import { ProblemsScreen } from '../features/problems/ProblemsScreen.tsx';
import { ReportScreen } from '../features/report/ReportScreen.tsx';
import { SettingsScreen } from '../features/settings/SettingsScreen.tsx';
import { HostTerminalScreen } from '../features/terminal/HostTerminalScreen.tsx';
import { UpdateScreen } from '../features/updates/UpdateScreen.tsx';
import { VmViewScreen } from '../features/vm-view/VmViewScreen.tsx';
import { VmPage } from '../features/vms/page/VmPage.tsx';
import { VmsScreen } from '../features/vms/VmsScreen.tsx';
import { VmwareScreen } from '../features/vmware/VmwareScreen.tsx';
import { type Route, routeHref } from '../routes/routes.ts';
import { UnknownPlace } from '../routes/UnknownPlace.tsx';
import { useRoute } from '../routes/useRoute.ts';
import { useConsole } from '../store/ConsoleContext.tsx';
import { StartScreen } from './StartScreen.tsx';

/**
 * The screen for the current address. Keys make React mount a new screen for each address, which moves the
 * focus to its heading.
 */
export function ScreenSwitch() {
  const route = useRoute();
  switch (route.screen) {
    case 'start':
      return <StartScreen />;
    case 'cluster':
    case 'vm':
    case 'vmware-host':
    case 'update':
    case 'report':
    case 'failover':
    case 'restore-points':
      return <ClusterScreen key={routeHref(route)} route={route} />;
    case 'vm-view':
      return <VmViewScreen key={route.uuid} clusterKey={route.key} uuid={route.uuid} view={route.view} />;
    case 'hosts':
      return <FreeHostsScreen />;
    case 'host':
      return <HostScreen key={route.hostId} hostId={route.hostId} />;
    case 'host-terminal':
      return <HostTerminalScreen key={route.hostId} hostId={route.hostId} />;
    case 'host-log':
      return <HostLogScreen key={route.hostId} hostId={route.hostId} />;
    case 'deploy':
      return <DeployScreen />;
    case 'activity':
      return <ActivityScreen key={route.operationId} operationId={route.operationId} />;
    case 'problems':
      return <ProblemsScreen />;
    case 'embedded':
      return <EmbeddedScreen />;
    case 'settings':
      return <SettingsScreen />;
  }
}

function ClusterScreen({
  route,
}: {
  route: Exclude<Extract<Route, { key: string }>, { screen: 'vm-view' }>;
}) {
  const cluster = useConsole(selectClusters).find(({ key }) => key === route.key);
  if (cluster === undefined) return <UnknownPlace what="cluster" />;
  if (route.screen === 'vm') return <VmPage cluster={cluster} uuid={route.uuid} />;
  if (route.screen === 'vmware-host') return <VmwareHostScreen cluster={cluster} name={route.name} />;
  if (route.screen === 'update') return <UpdateScreen cluster={cluster} />;
  if (route.screen === 'report') return <ReportScreen cluster={cluster} />;
  if (route.screen === 'failover') return <RecordScreen cluster={cluster} id={route.id} />;
  if (route.screen === 'restore-points')
    return <PointsScreen cluster={cluster} uuid={route.uuid} repository={route.repository} />;
  switch (route.tab) {
    case 'overview':
      return <OverviewScreen cluster={cluster} />;
    case 'hosts':
      return <ClusterHostsScreen cluster={cluster} />;
    case 'vms':
      return <VmsScreen cluster={cluster} />;
    case 'priorities':
      return <PrioritiesScreen cluster={cluster} />;
    case 'backups':
      return <BackupsScreen cluster={cluster} />;
    case 'vmware':
      return <VmwareScreen cluster={cluster} />;
    case 'drill':
      return <DrillScreen cluster={cluster} />;
    case 'notifications':
      return <NotificationsScreen cluster={cluster} />;
    case 'history':
      return <HistoryScreen cluster={cluster} />;
  }
}
