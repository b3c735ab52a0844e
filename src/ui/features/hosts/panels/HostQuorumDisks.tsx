import type { QuorumDisksSection } from '../../../../contract/host-api/hostState.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { Pair } from '../../../components/layout/Pair.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { QuorumDiskUse } from '../../../components/status/QuorumDiskUse.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { SyncState } from '../../../components/status/SyncState.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';

const words = texts.disks;

/** The quorum disks that this host has mounted: its own, and those of failed hosts. */
export function HostQuorumDisks({ host }: { host: HostIdentity }) {
  const section = useConsole((state) => state.sections.quorumDisks[host.id]);
  const disks = section?.disks ?? [];
  // A sync that was running at the last contact is no longer of interest.
  const sync = host.freshness === 'live' ? (section?.sync ?? null) : null;
  return (
    <Panel title={host.freshness === 'live' ? words.title : words.titleBefore} summary={words.purpose}>
      {disks.length === 0 ? (
        <Status tone={host.freshness === 'live' ? 'error' : 'unknown'}>{words.none}</Status>
      ) : (
        disks.map((disk) => (
          <Disk key={disk.home} disk={disk} host={host} sync={disk.home === host.name ? sync : null} />
        ))
      )}
    </Panel>
  );
}

interface DiskProps {
  disk: QuorumDisksSection['disks'][number];
  host: HostIdentity;
  sync: QuorumDisksSection['sync'] | null;
}

function Disk({ disk, host, sync }: DiskProps) {
  const live = host.freshness === 'live';
  const current = disk.definitions.filter((definition) => definition.state === 'current').length;
  return (
    <dl className="mm-pairs">
      <Pair name={words.home}>
        {disk.home === host.name ? (
          words.own(disk.home)
        ) : (
          <Status tone="warning">{words.takenOver(disk.home)}</Status>
        )}
      </Pair>
      <dt>{words.source}</dt>
      <dd className="mm-code">{disk.source}</dd>
      <Pair name={words.used}>
        {live ? <QuorumDiskUse disk={disk} label={words.useOf(disk.home)} /> : '–'}
      </Pair>
      <Pair name={words.mode}>
        {!live ? '–' : disk.readOnly ? <Status tone="error">{words.readOnly}</Status> : words.readWrite}
      </Pair>
      <Pair name={words.lastSync}>
        <SyncState completeAt={disk.lastSyncAt} sync={sync} />
      </Pair>
      <Pair name={words.definitions}>
        <Status tone={live ? (current === disk.definitions.length ? 'ok' : 'warning') : 'unknown'}>
          {(live ? words.current : words.wereCurrent)(current, disk.definitions.length)}
        </Status>
      </Pair>
    </dl>
  );
}
