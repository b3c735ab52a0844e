import { isOutdated } from '../../../contract/vm/copies.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { isUnprotected } from '../../../health/restart/restart.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { isUpToDate, selectBackups } from '../../../health/site/backups.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { type LinkSummary, linkSummaries } from '../../../health/site/heartbeat.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { formatPart, formatSpan } from '../../components/format.ts';
import { Fact, FactDetail } from '../../components/layout/Fact.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status, type Tone } from '../../components/status/Status.tsx';
import { useNow } from '../../components/time/clock.ts';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { quorumDiskRows } from '../../store/selectors/quorumDisks.ts';
import { useBackupVms } from '../../store/useBackupVms.ts';
import { texts as pauseTexts } from '../pause/texts.ts';
import { useInventory } from '../vms/rows/inventory.ts';
import { hasRestartAtStake } from '../vms/rows/shownVm.ts';
import { texts } from './texts.ts';

const words = texts.facts;

/** The cluster in one strip: quorum, links, disks, VMs, backups. */
export function ClusterFacts({ cluster }: { cluster: Cluster }) {
  const { view, viewFrom } = cluster;
  const { hasQuorum } = siteAbilities(cluster);
  const live = viewFrom.freshness === 'live';
  return (
    <section className="mm-facts" aria-label={words.title}>
      {isPaused(cluster) && (
        <>
          <Fact name={pauseTexts.fact}>
            {live ? (
              <Status tone="warning">{pauseTexts.word}</Status>
            ) : (
              <StaleBadge since={viewFrom.staleSince} />
            )}
            <FactDetail>{pauseTexts.factDetail}</FactDetail>
          </Fact>
          <Fact name={words.hosts}>
            <HostCount cluster={cluster} />
          </Fact>
        </>
      )}
      {hasQuorum && !isPaused(cluster) && (
        <>
          <Fact name={words.quorum}>
            {live ? <Quorum cluster={cluster} /> : <StaleBadge since={viewFrom.staleSince} />}
            <FactDetail>
              {view.votes === undefined
                ? words.votesUnknown
                : words.votes(view.votes.total, view.votes.expected, view.votes.needed)}
              {view.witness && words.witness(view.witness.votes)}
            </FactDetail>
          </Fact>
          <Fact name={words.hosts}>
            <HostCount cluster={cluster} />
          </Fact>
          <Fact name={words.links}>
            <LinkCount cluster={cluster} />
          </Fact>
          <Fact name={words.disks}>
            <DiskCount cluster={cluster} />
          </Fact>
        </>
      )}
      <Fact name={words.vms}>
        <VmCount cluster={cluster} />
      </Fact>
      <Fact name={words.backups}>
        <BackupCount cluster={cluster} />
      </Fact>
      {hasQuorum ? null : <BackupOutlook cluster={cluster} />}
    </section>
  );
}

function Quorum({ cluster }: { cluster: Cluster }) {
  if (cluster.view.engine !== 'running') return <Status tone="error">{words.notRunning}</Status>;
  return cluster.view.quorate ? (
    <Status tone="ok">{words.quorate}</Status>
  ) : (
    <Status tone="error">{words.noQuorum}</Status>
  );
}

function HostCount({ cluster }: { cluster: Cluster }) {
  const { members } = cluster.view;
  const online = members.filter((member) => member.online).length;
  const live = cluster.hosts.filter(({ host }) => host?.freshness === 'live').length;
  const all = cluster.hosts.length;
  const vmware = useConsole(selectVmware)[cluster.key]?.hosts ?? [];
  const answering = vmware.filter((host) => host.live).length;
  return (
    <>
      <Status tone={share(online, members.length, cluster)}>{words.online(online, members.length)}</Status>
      <FactDetail>{live === all ? words.allConnected : words.connected(live, all)}</FactDetail>
      {vmware.length === 0 ? null : (
        <Status tone={share(answering, vmware.length, cluster)}>
          {words.vmwareHosts(answering, vmware.length)}
        </Status>
      )}
    </>
  );
}

function LinkCount({ cluster }: { cluster: Cluster }) {
  const summaries = linkSummaries(cluster);
  const up = summaries.reduce((sum, { connected }) => sum + connected, 0);
  const total = summaries.reduce((sum, summary) => sum + summary.total, 0);
  // Only connected hosts are counted.
  if (total === 0) return <Status tone="unknown">{words.linksUnknown}</Status>;
  return (
    <>
      <Status tone={share(up, total, cluster)}>{words.linksUp(up, total)}</Status>
      <FactDetail>{downLinksText(cluster, summaries)}</FactDetail>
    </>
  );
}

/** A host that is down takes all its links with it. That is one fact, not many. */
function downLinksText(cluster: Cluster, summaries: LinkSummary[]): string {
  const down = summaries.flatMap((summary) => summary.down);
  if (down.length === 0) return words.onLinks(summaries.length);
  const offline = cluster.view.members.filter((member) => !member.online).map(({ name }) => name);
  if (down.every(({ from, to }) => offline.includes(from) || offline.includes(to)))
    return words.linksTo(offline);
  return words.degraded(summaries.flatMap((summary) => (summary.down.length > 0 ? [summary.link] : [])));
}

function DiskCount({ cluster }: { cluster: Cluster }) {
  const sections = useConsole((state) => state.sections.quorumDisks);
  const rows = quorumDiskRows(cluster, sections);
  if (rows.length === 0) return <Status tone="warning">{words.noDisks}</Status>;
  const home = rows.filter(
    ({ placement, holderOnline }) => holderOnline && placement.mountedOn === placement.home,
  ).length;
  const flawed = rows.reduce((sum, row) => sum + row.flaws.reduce((all, { number }) => all + number, 0), 0);
  return (
    <>
      <Status tone={share(home, rows.length, cluster)}>{words.disksHome(home, rows.length)}</Status>
      <FactDetail>{flawed === 0 ? words.definitionsCurrent : words.definitionsFlawed(flawed)}</FactDetail>
    </>
  );
}

function VmCount({ cluster }: { cluster: Cluster }) {
  const listed = useInventory(cluster.key);
  const rows = listed.filter((row) => !isOutdated(row));
  const active = rows.filter((row) => row.live && isActive(row.state));
  const running = active.filter(({ views }) => views.running);
  // The hypervisor pauses a VM for a moment while it starts or migrates.
  const paused = active.filter(({ views, status }) => views.paused && status.tone !== 'working');
  const stuck = paused.some(({ status }) => status.because !== undefined);
  const verdicts = rows.filter(hasRestartAtStake).map(({ restart }) => restart);
  const unprotected = verdicts.filter(isUnprotected).length;
  const byRule = verdicts.filter((restart) => restart === 'rule').length;
  const untried = verdicts.filter((restart) => restart === 'untried').length;
  const unseen = rows.filter(
    ({ live, state, views }) => (!live || state === 'unknown') && !views.down,
  ).length;
  const down = rows.filter(({ views, status }) => views.down && status.tone === 'error').length;
  const waiting = rows.filter(({ views }) => views.down).length - down;
  const outdated = listed.length - rows.length;
  const tone: Tone =
    stuck || down > 0 || waiting > 0
      ? 'error'
      : unseen > 0
        ? 'unknown'
        : unprotected + outdated > 0
          ? 'warning'
          : 'ok';
  const standing = { running: words.running(running.length), paused: words.paused(paused.length) };
  const details = [
    down === 0 ? '' : words.down(down),
    waiting === 0 ? '' : words.waiting(waiting),
    stuck ? standing.running : paused.length === 0 ? '' : standing.paused,
    unprotected === 0 ? '' : words.unprotected(unprotected),
    byRule === 0 ? '' : words.byRule(byRule),
    outdated === 0 ? '' : words.onlyOutdated(outdated),
    untried === 0 ? '' : words.untried(untried),
    unseen === 0 ? '' : words.unknown(unseen),
  ].filter((part) => part !== '');
  return (
    <>
      <Status tone={tone}>{stuck ? standing.paused : standing.running}</Status>
      <FactDetail>{details.length === 0 ? words.defined(rows.length) : details.join(', ')}</FactDetail>
    </>
  );
}

/** Counts VMs that have a backup job, and those that have none although no job leaves them out on purpose. */
function BackupCount({ cluster }: { cluster: Cluster }) {
  const backups = useConsole((state) => selectBackups(state)[cluster.key]);
  const href = routeHref({ screen: 'cluster', key: cluster.key, tab: 'backups' });
  const vms = useBackupVms(cluster).rows;
  const rows = backups?.rows ?? [];
  if (rows.length === 0) {
    return (
      <>
        <Status tone="off">{backups?.settings.jobs.length ? words.unreported : words.noBackups}</Status>
        <FactDetail>
          <a href={href}>{backups?.settings.jobs.length === 0 ? words.setUpBackups : words.openBackups}</a>
        </FactDetail>
      </>
    );
  }
  const leftOut = new Set(
    backups?.settings.jobs.flatMap((job) => (job.vms.kind === 'all' ? job.vms.except : [])),
  );
  const wanted = [...rows, ...vms.filter(({ uuid }) => !leftOut.has(uuid))];
  const all = new Set(wanted.map(({ uuid }) => uuid)).size;
  const good = new Set(rows.filter(isUpToDate).map(({ uuid }) => uuid)).size;
  return (
    <>
      <Status tone={share(good, all, cluster)}>{words.upToDate(good, all)}</Status>
      <FactDetail>
        <a href={href}>{words.restorePoints}</a>
      </FactDetail>
    </>
  );
}

function BackupOutlook({ cluster }: { cluster: Cluster }) {
  const { rows, repositories } = useConsole(selectBackups)[cluster.key] ?? { rows: [], repositories: [] };
  const now = useNow();
  const next = Math.min(...rows.map((row) => row.next ?? now));
  return (
    <>
      {rows.length === 0 ? null : (
        <Fact name={words.nextBackup}>{next <= now ? words.due : words.within(formatSpan(next - now))}</Fact>
      )}
      {repositories.map(({ name, free, size }) =>
        free === undefined || size === undefined ? null : (
          <Fact key={name} name={words.freeIn(name)}>
            {formatPart(free, size)}
          </Fact>
        ),
      )}
    </>
  );
}

/** Ok only if all parts are, and if a live host reports it. */
function share(part: number, whole: number, cluster: Cluster): Tone {
  if (cluster.viewFrom.freshness !== 'live') return 'unknown';
  return part === whole ? 'ok' : 'warning';
}
