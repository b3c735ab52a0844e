import { texts } from './texts.ts';

export type ClusterTab = keyof typeof texts.tabs;
export const clusterTabs = Object.keys(texts.tabs) as ClusterTab[];
export type VmView = 'screen' | 'console';

export type Route =
  | { screen: 'start' }
  | { screen: 'cluster'; key: string; tab: ClusterTab }
  | { screen: 'vm'; key: string; uuid: string }
  | { screen: 'vmware-host'; key: string; name: string }
  | { screen: 'update'; key: string }
  | { screen: 'report'; key: string }
  | { screen: 'failover'; key: string; id: string }
  | { screen: 'restore-points'; key: string; repository: string; uuid: string }
  /** What to show of a VM: its screen or its serial console. */
  | { screen: 'vm-view'; key: string; uuid: string; view: VmView }
  | { screen: 'hosts' }
  | { screen: 'host'; hostId: string }
  | { screen: 'host-terminal'; hostId: string }
  | { screen: 'host-log'; hostId: string }
  | { screen: 'deploy' }
  | { screen: 'activity'; operationId: string | null }
  | { screen: 'problems' }
  | { screen: 'embedded' }
  | { screen: 'settings' };

/** Parses an address into a screen. An unknown address leads to the start screen. */
export function parseRoute(hash: string): Route {
  const parts = decodeParts(hash.replace(/^#?\/?/, ''));
  const [screen, argument, tab, id, uuid] = parts;
  switch (screen) {
    case 'clusters': {
      if (argument === undefined) return { screen: 'start' };
      if (tab === 'hosts' && id !== undefined) return { screen: 'vmware-host', key: argument, name: id };
      if (tab === 'update' || tab === 'report') return { screen: tab, key: argument };
      if (tab === 'history' && id !== undefined) return { screen: 'failover', key: argument, id };
      if (tab === 'backups' && id !== undefined && uuid !== undefined)
        return { screen: 'restore-points', key: argument, repository: id, uuid };
      if (tab === 'vms' && id !== undefined)
        return uuid === 'screen' || uuid === 'console'
          ? { screen: 'vm-view', key: argument, uuid: id, view: uuid }
          : { screen: 'vm', key: argument, uuid: id };
      return {
        screen: 'cluster',
        key: argument,
        tab: clusterTabs.find((known) => known === tab) ?? 'overview',
      };
    }
    case 'hosts':
      if (argument === undefined) return { screen: 'hosts' };
      if (tab === 'terminal' || tab === 'log') return { screen: `host-${tab}`, hostId: argument };
      return { screen: 'host', hostId: argument };
    case 'activity':
      return { screen: 'activity', operationId: argument ?? null };
    case 'deploy':
    case 'embedded':
    case 'problems':
    case 'settings':
      return { screen };
    default:
      return { screen: 'start' };
  }
}

export function routeHref(route: Route): string {
  switch (route.screen) {
    case 'start':
      return '#/';
    case 'cluster':
      return `#/clusters/${encodeURIComponent(route.key)}/${route.tab}`;
    case 'vm':
      return `#/clusters/${encodeURIComponent(route.key)}/vms/${encodeURIComponent(route.uuid)}`;
    case 'vmware-host':
      return `#/clusters/${encodeURIComponent(route.key)}/hosts/${encodeURIComponent(route.name)}`;
    case 'update':
    case 'report':
      return `#/clusters/${encodeURIComponent(route.key)}/${route.screen}`;
    case 'failover':
      return `#/clusters/${encodeURIComponent(route.key)}/history/${encodeURIComponent(route.id)}`;
    case 'restore-points':
      return `#/clusters/${[route.key, 'backups', route.repository, route.uuid].map(encodeURIComponent).join('/')}`;
    case 'vm-view':
      return `#/clusters/${[route.key, 'vms', route.uuid, route.view].map(encodeURIComponent).join('/')}`;
    case 'host':
      return `#/hosts/${encodeURIComponent(route.hostId)}`;
    case 'host-terminal':
      return `#/hosts/${encodeURIComponent(route.hostId)}/terminal`;
    case 'host-log':
      return `#/hosts/${encodeURIComponent(route.hostId)}/log`;
    case 'activity':
      return route.operationId === null
        ? '#/activity'
        : `#/activity/${encodeURIComponent(route.operationId)}`;
    case 'hosts':
    case 'deploy':
    case 'embedded':
    case 'problems':
    case 'settings':
      return `#/${route.screen}`;
  }
}

function decodeParts(path: string): string[] {
  try {
    return path
      .split('/')
      .filter((part) => part !== '')
      .map(decodeURIComponent);
  } catch {
    // Broken percent-encoding, typed by hand: treat it like any unknown address.
    return [];
  }
}
