import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/**
 * How long to wait for answers through the engine. An agent that was just restarted still answers in time.
 */
const answerMs = 10_000;
/**
 * The wait if none of the hosts answered through the engine the last time. It is shorter, so that VMs do not
 * wait long for these hosts each time. It cannot be much shorter: a host whose libvirt hangs takes 6 s to
 * answer, and may start VMs as soon as libvirt recovers.
 */
const muteMs = 8000;

/**
 * Returns a function that asks members about these VMs through the cluster engine. A host that does not
 * answer calls may have one of the VMs on its own quorum disk, and be about to start it. The function keeps
 * `mute` up to date: the hosts that do not answer this way either.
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
