import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/*
 * A member whose host program does not answer calls may still have one of the round's VMs on its own quorum
 * disk, and be about to start it. So the surveys of a round have a second way to ask: through the cluster
 * engine. A member that does not answer that way either is called *mute*.
 */

/**
 * How long to wait for answers through the engine. An agent that was just restarted still answers in time.
 */
const answerMs = 10_000;
/**
 * How long to wait if all the hosts were mute the last time. The wait is shorter, so that VMs do not wait
 * long for these hosts at every survey. It cannot be much shorter: a host whose libvirt hangs takes 6 s to
 * answer, and may start VMs as soon as libvirt recovers.
 */
const muteMs = 8000;

/**
 * Returns a function for `survey` that asks silent members about these VMs through the cluster engine. The
 * function also keeps the round's set of mute members up to date.
 */
export const throughEngine =
  ({ world, mute }: Pick<RoundState, 'world' | 'mute'>, vms: readonly RoundVm[]) =>
  async (hosts: readonly string[]): Promise<HostSurvey[]> => {
    const timeoutMs = hosts.every((host) => mute.has(host)) ? muteMs : answerMs;
    const answers = await world.surveyThroughEngine(hosts, { vms: vms.map(({ uuid }) => uuid), timeoutMs });
    for (const host of hosts) mute.add(host);
    for (const { host } of answers) mute.delete(host);
    return answers;
  };
