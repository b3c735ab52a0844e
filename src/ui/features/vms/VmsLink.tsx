import type { Cluster } from '../../../health/site/clusters.ts';
import { routeHref } from '../../routes/routes.ts';
import { texts } from './texts/list.ts';

/** Link from a screen of one VM back to the list. */
export function VmsLink({ cluster: { key, name } }: { cluster: Cluster }) {
  return <a href={routeHref({ screen: 'cluster', key, tab: 'vms' })}>{texts.title(name)}</a>;
}
