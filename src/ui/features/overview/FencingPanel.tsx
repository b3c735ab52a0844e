import type { Fencing, WatchdogTest } from '../../../contract/cluster/clusterState.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Pair } from '../../components/layout/Pair.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status, type Tone } from '../../components/status/Status.tsx';
import { Age } from '../../components/time/Age.tsx';
import { texts } from './texts.ts';

const words = texts.fencing;

const outcomeTone: Record<Fencing['history'][number]['outcome'], Tone> = {
  success: 'ok',
  failed: 'error',
  pending: 'working',
};

/** Number of fencing events shown. A host reports up to twenty. */
const SHOWN = 5;

export function FencingPanel({ cluster }: { cluster: Cluster }) {
  const { fencing } = cluster.view;
  const live = cluster.viewFrom.freshness === 'live';
  const method = words.methods[fencing.method];
  const { device, timeoutS } = fencing.watchdog;
  const tests = watchdogTests(cluster);
  return (
    <Panel title={words.title} summary={live ? null : <StaleBadge since={cluster.viewFrom.staleSince} />}>
      <dl className="mm-pairs">
        <Pair name={words.method}>
          <Status tone={methodTone(fencing, live, tests)}>
            {fencing.enabled ? method : words.switchedOff(method)}
          </Status>
        </Pair>
        {fencing.agents.length === 0 ? null : <Pair name={words.agents}>{fencing.agents.join(', ')}</Pair>}
        <Pair name={words.watchdog}>
          {device === undefined || timeoutS === undefined
            ? (device ?? words.noWatchdog)
            : words.watchdogTimeout(device, timeoutS)}
        </Pair>
      </dl>
      {fencing.devices.map((device) => (
        <PoisonPillDisk key={device.path} device={device} live={live} />
      ))}
      {tests.length === 0 ? null : <WatchdogTests tests={tests} live={live} />}
      <h3 className="mm-subhead">{words.history}</h3>
      <History history={fencing.history} />
    </Panel>
  );
}

interface HostTest {
  host: string;
  test: WatchdogTest | undefined;
  tone: Tone;
}

/** An untested watchdog is listed only where it is the only fencing. */
function watchdogTests({ hosts, view: { fencing } }: Cluster): HostTest[] {
  if (!fencing.method.startsWith('sbd')) return [];
  return hosts.flatMap(({ name: host, view }): HostTest[] => {
    const { device, test } = view?.fencing.watchdog ?? {};
    if (test !== undefined) return [{ host, test, tone: test.outcome === 'passed' ? 'ok' : 'error' }];
    return device !== undefined && fencing.method === 'sbd-watchdog' ? [{ host, test, tone: 'warning' }] : [];
  });
}

function methodTone(fencing: Fencing, live: boolean, tests: readonly HostTest[]): Tone {
  if (!live) return 'unknown';
  if (fencing.method === 'none' || !fencing.enabled) return 'error';
  return (['error', 'warning'] as const).find((worst) => tests.some(({ tone }) => tone === worst)) ?? 'ok';
}

function WatchdogTests({ tests, live }: { tests: readonly HostTest[]; live: boolean }) {
  return (
    <>
      <h3 className="mm-subhead">{words.watchdogTests}</h3>
      <ul className="mm-lines" aria-label={words.watchdogTests}>
        {tests.map(({ host, test, tone }) => (
          <li key={host}>
            <Status tone={live ? tone : 'unknown'}>{words.watchdogTest(host, test)}</Status>{' '}
            {test === undefined ? null : (
              <span className="mm-dim">
                ({test.identity === undefined ? null : `${test.identity}, `}
                <Age at={test.at} />)
              </span>
            )}
          </li>
        ))}
      </ul>
    </>
  );
}

function PoisonPillDisk({ device, live }: { device: Fencing['devices'][number]; live: boolean }) {
  return (
    <div className="mm-poison">
      <Status tone={live ? (device.readable ? 'ok' : 'error') : 'unknown'}>
        <span className="mm-code">{device.path}</span> {device.readable ? '' : words.unreadable}
      </Status>
      <ul className="mm-slots" aria-label={words.slots(device.path)}>
        {device.slots.map((slot) => (
          <li key={slot.host}>
            <Status tone={slot.message === 'clear' ? (live ? 'ok' : 'unknown') : 'warning'}>
              {slot.host}: {slot.message}
            </Status>
          </li>
        ))}
      </ul>
    </div>
  );
}

function History({ history }: { history: Fencing['history'] }) {
  if (history.length === 0) return <p className="mm-dim">{words.neverFenced}</p>;
  return (
    <ul className="mm-lines">
      {history.slice(0, SHOWN).map((entry) => (
        <li key={`${entry.target}-${entry.at ?? ''}-${entry.action}-${entry.outcome}`}>
          <Status tone={outcomeTone[entry.outcome]}>
            {words.event(entry.target, entry.action, entry.outcome)}
          </Status>{' '}
          <span className="mm-dim">
            {entry.at === undefined ? null : <Age at={entry.at} />}{' '}
            {entry.client === undefined ? '' : words.by(entry.client)}
          </span>
        </li>
      ))}
      {history.length > SHOWN ? <li className="mm-dim">{words.earlier(history.length - SHOWN)}</li> : null}
    </ul>
  );
}
