import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/** An agent that was just restarted still answers in time. */
const answerMs = 10_000;
/**
 * For hosts that gave no answer before: VMs should not wait long for them each time. But a host whose libvirt hangs takes
 * 6 s to answer, and may start VMs as soon as that is over.
 */
const muteMs = 8000;

/**
 * Returns a function that asks members about these VMs through the cluster engine. A host that does not answer calls
 * may have one of them on its own quorum disk, and be about to start it.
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
