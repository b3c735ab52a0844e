import { memo } from 'react';
import { siteAbilities } from '../../../../health/site/abilities.ts';
import { type Cluster, isPaused } from '../../../../health/site/clusters.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { quorumDiskRows } from '../../../store/selectors/quorumDisks.ts';
import { useHosts } from '../../hosts/list/inventoryHost.ts';
import { useInventory } from '../../vms/rows/inventory.ts';
import { drawnHosts } from './drawnHosts.ts';
import { HostBox, HostTile } from './HostBox.tsx';
import { hostLinks } from './hostLinks.ts';
import { texts } from './texts.ts';

/** The site in one picture. It reads no load, which changes all the time. */
export const SitePicture = memo(function SitePicture({ cluster }: { cluster: Cluster }) {
  const { key, view, viewFrom } = cluster;
  const hosts = useHosts(cluster);
  const vms = useInventory(key);
  const sections = useConsole((state) => state.sections.quorumDisks);
  const maintenance = useConsole((state) => state.sections.policy[viewFrom.id]?.maintenance);
  const hasEngine = siteAbilities(cluster).hasQuorum && !isPaused(cluster);
  const isLive = viewFrom.freshness === 'live';
  const disks = hasEngine ? quorumDiskRows(cluster, sections) : [];
  const links = hasEngine ? hostLinks(cluster) : new Map();
  const inMaintenance = Object.keys(maintenance ?? {});
  const { boxes, tiles } = drawnHosts({ hosts, vms, links, disks, inMaintenance, isLive });
  const vmsHref = routeHref({ screen: 'cluster', key, tab: 'vms' });
  const hint = tiles.length > 0 ? texts.tileLegend : disks.length > 0 ? texts.quorumDisks : undefined;
  return (
    <Panel title={texts.title} summary={hint && <span className="mm-dim">{hint}</span>}>
      <div className="mm-site">
        {boxes.length === 0 ? null : (
          <ul className="mm-site-boxes">
            {boxes.map((host) => (
              <HostBox key={host.key} host={host} vmsHref={vmsHref} />
            ))}
            {hasEngine && view.witness ? <Witness witness={view.witness} isLive={isLive} /> : null}
          </ul>
        )}
        {tiles.length === 0 ? null : (
          <ul className="mm-site-tiles">
            {tiles.map((host) => (
              <HostTile key={host.key} host={host} />
            ))}
          </ul>
        )}
      </div>
    </Panel>
  );
});

function Witness({ witness, isLive }: { witness: NonNullable<Cluster['view']['witness']>; isLive: boolean }) {
  const tone = isLive ? (witness.votes ? 'ok' : 'error') : 'unknown';
  return (
    <li className="mm-site-place">
      <div className={`mm-site-host mm-site-${tone}`}>
        <div className="mm-site-head">
          <strong>{texts.witness}</strong>
          <Status tone={tone}>{texts.witnessStates[tone]}</Status>
        </div>
        <p className="mm-dim">{witness.address}</p>
      </div>
    </li>
  );
}
