import type { Pause, PauseReport } from '../../../contract/cluster/pause.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { isLasting, readPause, writePause } from '../../cluster/run-files/pause.ts';
import { readLeaving } from '../../cluster/run-files/siteStop.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { askForReports } from './allHosts.ts';
import { untilArmed, untilSafe } from './resume.ts';
import { takeStep } from './steps.ts';

/*
 * A host that was off when the others resumed is still paused when it returns, and they lack its vote. So it
 * follows them. Only hosts that took part in the pause can show that it has ended: one that was off at its
 * beginning has never had it.
 */

const answerMs = 3000;

/** Ends this host's pause if the others have ended it, and it is safe to join them. Otherwise notes who has. */
export async function followOutOfPause(host: Host): Promise<void> {
  const pause = await readPause(host);
  // In the earlier phases, the others may not have heard of the pause yet.
  if (pause === undefined || !isLasting(pause) || (pause.phase !== 'paused' && pause.phase !== 'resuming'))
    return;
  if ((await readLeaving(host)) !== undefined) return;
  const self = await nodeNameOf(host);
  const others = ((await clusterHosts(host))?.hosts ?? []).filter((name) => name !== self);
  const { reports } = await askForReports(host, others, answerMs);
  if (reports.size === 0) return;
  const endedOn = [...reports]
    .filter(([name, report]) => report.pause === undefined && !pause.without.includes(name))
    // A host that joins in a change has no pause at first, and no engine either.
    .filter(([, { isArmed }]) => isArmed || pause.reason === 'admin')
    .map(([name]) => name);
  // After a change of the cluster, this host may have an old configuration, so it only reports that it is left behind.
  if (!(await noteEnded(host, pause, endedOn)) || pause.reason === 'change') return;
  const side = hostsToJoin(reports, endedOn);
  if (side.length === 0) return;
  await takeStep(host, 'rejoin');
  await untilSafe(host, [self, ...side], []);
  // An admin may have paused them again meanwhile.
  if (hostsToJoin((await askForReports(host, side, answerMs)).reports, endedOn).length < side.length) return;
  await takeStep(host, 'arm');
  await untilArmed(host, [self]);
  await takeStep(host, 'end');
  await noteEvent(host, {
    kind: 'pause',
    severity: 'info',
    host: self,
    text: `${self} has ended its pause, since the other hosts had resumed without it.`,
  });
}

/** The hosts with quorum, if all of them are in service and one has ended the pause. Otherwise none. Pure. */
function hostsToJoin(reports: ReadonlyMap<string, PauseReport>, endedOn: readonly string[]): string[] {
  const side = [...reports].filter(([, { quorate }]) => quorate);
  const isInService = ({ isArmed, pause, leaving, hasWitnessVote }: PauseReport): boolean =>
    isArmed && pause === undefined && leaving === undefined && hasWitnessVote !== false;
  const isSafe =
    side.every(([, report]) => isInService(report)) && side.some(([name]) => endedOn.includes(name));
  return isSafe ? side.map(([name]) => name) : [];
}

/** False if the pause is no longer the one for which the hosts were asked. */
const noteEnded = (host: Host, asked: Pause, endedOn: string[]): Promise<boolean> =>
  host.exclusively('pause', async () => {
    const pause = await readPause(host);
    if (pause?.until !== asked.until || pause.phase !== asked.phase) return false;
    if (endedOn.join() !== (pause.endedOn ?? []).join())
      await writePause(host, { ...pause, endedOn: endedOn.length === 0 ? undefined : endedOn });
    return true;
  });
