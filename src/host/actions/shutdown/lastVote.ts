import { listed } from '../../../contract/listed.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { readPause } from '../../cluster/run-files/pause.ts';
import { readLeaving } from '../../cluster/run-files/siteStop.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { askForReports, onAll } from '../pause/allHosts.ts';
import { takeStep } from '../pause/steps.ts';

/*
 * A host that shuts down takes its vote with it. This file keeps that from resetting the hosts that stay.
 *
 * If they would lose quorum, they stop Pacemaker, and start it again once the vote is gone. SBD spares a host
 * whose Pacemaker has never had quorum, so they wait for the next quorum with their VMs running.
 */

/** The pause lasts until the host is off. This only says when it counts as overdue. */
const pauseMinutes = 30;
const answerMs = 5000;

/** Call this last in a shutdown, when no VM runs here any more. */
export async function spareTheOthers(host: Host): Promise<void> {
  const self = await nodeNameOf(host);
  const { quorate, members, witness, votes, fencing } = await host.engine.state({ fresh: true });
  const others = members.filter(({ name, online }) => online && name !== self).map(({ name }) => name);
  if (!quorate || others.length === 0 || fencing.method !== 'sbd-watchdog') return;
  // Each host says that it is done before it asks. So of two that end together, at least one sees that.
  const { reports, silent } = await askForReports(host, others, answerMs);
  const stays = (name: string): boolean =>
    reports.has(name) ? reports.get(name)?.leaving === undefined : silent.get(name)?.kind === 'unsupported';
  const staying = others.filter(stays);
  // A host that still moves or stops its VMs needs the engine for that, and comes here itself afterwards.
  const busy = [...reports.values()].filter(
    ({ leaving }) => leaving !== undefined && leaving.stage !== 'done',
  );
  const remaining = staying.length + busy.length + (witness?.votes === true ? 1 : 0);
  if (staying.length === 0 || remaining >= (votes?.needed ?? 0)) return;
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  const without = hosts.filter((name) => name !== self && !others.includes(name));
  // A host that has left meanwhile must not keep the others from being disarmed.
  for (const what of [{ reason: 'shutdown', minutes: pauseMinutes, without } as const, 'disarm' as const])
    await onAll(host, [self, ...reports.keys()], what).catch((error: unknown) =>
      host.log.warn({ error }, 'cannot disarm a host that loses its quorum'),
    );
  const { told } = await noteEvent(host, {
    kind: 'pause',
    severity: 'warning',
    text: `${self} has shut down with a vote that quorum needs. VMs keep running on ${listed(staying)}, but none starts until more hosts are back.`,
  });
  await told;
}

/** Ends the pause that `spareTheOthers` has begun on this host, once no member is shutting down any more. */
export async function endPauseForShutdown(host: Host): Promise<void> {
  const pause = await readPause(host);
  if ((await readLeaving(host)) !== undefined) return;
  if (pause === undefined) return await releaseLeftoverHold(host);
  if (pause.reason !== 'shutdown') return;
  const { reports, silent } = await askForReports(host, await onlineMembers(host.engine));
  if (silent.size > 0 || [...reports.values()].some(({ leaving }) => leaving !== undefined)) return;
  for (const step of ['release', 'arm', 'end'] as const) await takeStep(host, step);
}

/** The power may have failed after a stop of the site had ended an admin's pause, but not yet its hold. */
async function releaseLeftoverHold(host: Host): Promise<void> {
  if ((await host.engine.state()).isHeld !== true) return;
  await host.exclusively('pause', async () => {
    if ((await readPause(host)) !== undefined || (await host.engine.state({ fresh: true })).isHeld !== true)
      return;
    host.log.warn({}, 'starting the cluster engine, which was held without a pause');
    await host.engine.release();
    await host.engine.startParts('all');
  });
}
