import { type PauseReport, theWitness } from '../../../contract/cluster/pause.ts';
import { listed } from '../../../contract/listed.ts';

export interface Obstacle {
  cause: string;
  remedy: string;
}

/**
 * Says why Pacemaker must not start yet, from the reports of the hosts that have started Corosync. A host
 * that starts Pacemaker without seeing another would fence it. `without`: what the admin does without. Pure.
 */
export function obstacleToResuming(
  reports: ReadonlyMap<string, PauseReport>,
  without: readonly string[],
): Obstacle | undefined {
  const names = [...reports.keys()];
  for (const [name, { members, unreadableDisks }] of reports) {
    const unseen = names.filter((other) => !members.includes(other));
    if (unseen.includes(name))
      return {
        cause: `Corosync does not run on ${name}.`,
        remedy: 'See journalctl -u corosync -u sbd there.',
      };
    if (unseen.length > 0)
      return {
        cause: `${name} gets no heartbeat from ${listed(unseen)}.`,
        remedy: 'Repair the heartbeat network, with its firewall rules, and resume again.',
      };
    if (unreadableDisks.length > 0)
      return {
        cause: `${name} cannot read the poison-pill disk ${listed(unreadableDisks)}.`,
        remedy: 'Bring that storage back, and resume again.',
      };
  }
  const unheard = names.filter((name) => reports.get(name)?.hasWitnessVote === false);
  if (unheard.length === 0 || without.includes(theWitness)) return undefined;
  return {
    cause: `The witness gives ${listed(unheard)} no vote.`,
    remedy:
      'Bring the witness back, and resume again. Or resume without it: "vmcl ha resume --without-witness".',
  };
}
