import type { Surveyed } from '../../../cluster/survey/survey.ts';
import { silentHostMayRunVms } from '../model/problems.ts';
import { clear, type RoundState, report } from '../model/roundState.ts';

/**
 * Reports each member that does not answer and may be running VMs, which therefore start nowhere else. Only
 * an admin can end that wait, because the cluster does not fence a host whose engine works. Call this after
 * each survey.
 */
export function reportSilentHosts(state: RoundState, { surveys }: Pick<Surveyed, 'surveys'>): void {
  const { members, back, absent, mute, vms } = state;
  // `mute` has the members that answered neither a call nor a question through the engine.
  for (const { host } of surveys) mute.delete(host);
  // `back` has the failed hosts that are members again. The `absent` hosts are not members: they are visited
  // only to clear a problem that was reported while they were.
  for (const host of [...members, ...back, ...absent]) {
    const blockedVms = vms
      .filter(({ phase, mayComeUpOn }) => phase === 'down' && mayComeUpOn === host)
      .map(({ name }) => name);
    const isMuteMember = mute.has(host) && !absent.includes(host);
    const finding = silentHostMayRunVms(host, blockedVms);
    if (isMuteMember && blockedVms.length > 0) report(state, finding);
    else clear(state, finding);
  }
}
