import { isChosen } from '../../../../contract/backups/chosenVms.ts';
import { selectVmBackups } from '../../../../health/coverage/backupsOf.ts';
import { isTwin } from '../../../../health/inventory/inventoryVm.ts';
import { wouldRestart } from '../../../../health/restart/restart.ts';
import { selectBackups } from '../../../../health/site/backups.ts';
import { type Cluster } from '../../../../health/site/clusters.ts';
import { Fact, FactDetail } from '../../../components/layout/Fact.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { restartCaveats } from '../protectionWords.ts';
import { useInventory, vmRoute } from '../rows/inventory.ts';
import { hasRestartAtStake, type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/page.ts';

const words = texts.losses;

const mostNamed = 4;

/** The three answers of the page of a VM, summed up. */
export function AllLosses({ cluster }: { cluster: Cluster }) {
  const { key, id } = cluster;
  const rows = useInventory(key).filter(({ copy }) => copy === undefined);
  const backups = useConsole(selectVmBackups)[key];
  const jobs = useConsole(selectBackups)[key]?.settings.jobs ?? [];
  const isAwaited = !backups?.size && rows.some((row) => jobs.some(({ vms }) => isChosen(vms, row)));
  const unreported = isAwaited && <Status tone="unknown">{words.unreported}</Status>;
  const now = useNow(60_000);
  if (id === null || rows.length === 0) return null;
  const sum = (
    what: string,
    all: ShownVm[],
    isGood: (row: ShownVm) => boolean | undefined,
    caveats: string[] = [],
  ) => {
    const bad = all.filter((row) => isTwin(row) || !isGood(row));
    return (
      <>
        <Status tone={all.length === 0 ? 'off' : bad.length + caveats.length === 0 ? 'ok' : 'warning'}>
          {[words.sum(all.length - bad.length, all.length, what), ...caveats].join('; ')}
        </Status>
        <FactDetail>
          {bad.slice(0, mostNamed).map((row, index) => (
            <span key={row.key}>
              {index === 0 ? words.without : ', '}
              <a href={routeHref(vmRoute(row))}>{row.name}</a>
            </span>
          ))}
          {bad.length > mostNamed ? words.more(bad.length - mostNamed) : null}
        </FactDetail>
      </>
    );
  };
  const active = rows.filter(hasRestartAtStake);
  const verdicts = active.map(({ restart }) => restart);
  const isLive = cluster.viewFrom.freshness === 'live';
  return (
    <Panel title={words.all} summary={!isLive && <a href={routeHref({ screen: 'hosts' })}>{words.ifLost}</a>}>
      <div className="mm-losses">
        <Fact name={words.ofAll.host}>
          {!isLive ? (
            <Status tone="unknown">{words.unknown}</Status>
          ) : (
            sum(words.sums.host, active, ({ restart }) => wouldRestart(restart), restartCaveats(verdicts))
          )}
        </Fact>
        <Fact name={words.ofAll.storage}>
          {unreported ||
            sum(
              words.sums.storage,
              rows,
              ({ uuid }) => (backups?.get(uuid)?.survivesStorageUntil ?? 0) > now,
            )}
        </Fact>
        <Fact name={words.site}>
          {unreported ||
            sum(words.sums.site, rows, ({ uuid }) => (backups?.get(uuid)?.survivesSiteUntil ?? 0) > now)}
        </Fact>
      </div>
    </Panel>
  );
}
