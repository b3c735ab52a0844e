import type { Pause } from '../../contract/cluster/pause.ts';
import type { Finding } from '../../contract/finding.ts';
import { askForReports } from '../actions/pause/allHosts.ts';
import { pauseProblems, silentInPause } from '../actions/pause/problems.ts';
import { hasFlag } from '../cluster/run-files/flags.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import type { EngineState } from '../ports/clusterEngine.ts';
import { missingVms } from '../wanted/vmLists.ts';

/** What the admins must hear of during a pause. Of the hosts that answer, the first speaks for all. */
export async function pauseAlarms(host: Host, pause: Pause, { engine }: EngineState): Promise<Finding[]> {
  const self = await nodeNameOf(host);
  const hasRejoined = await hasFlag(host, 'rejoined');
  const errors = pauseProblems({
    self,
    pause,
    leaving: undefined,
    engine,
    hasRejoined,
    missing: await missingVms(host),
    now: host.clock.now(),
  }).filter(({ severity }) => severity === 'error');
  const { reports, silent } = await askForReports(host, await pausedHosts(host, pause));
  const [first] = reports.keys();
  if (first !== self) return errors.filter((finding) => finding.host === self);
  return [...errors, ...[...silent.keys()].map(silentInPause)];
}

/** The hosts that take part in a pause, by name. */
export const pausedHosts = async (host: Host, { without }: Pause): Promise<string[]> =>
  ((await clusterHosts(host))?.hosts ?? []).filter((name) => !without.includes(name));
