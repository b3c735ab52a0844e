import type { Surveyed } from '../../../cluster/survey/survey.ts';
import { silentHostMayRunVms } from '../model/problems.ts';
import { clear, type RoundState, report } from '../model/roundState.ts';

/**
 * Reports each member that does not answer and may be running VMs, which therefore start nowhere else. Only
 * an admin can end that wait, because the cluster does not fence a host whose engine works. Call this after
 * each survey.
 */
export function reportSilentHosts(state: RoundState, { surveys }: Pick<Surveyed, 'surveys'>): void {
  // `back` has the failed hosts that are members again, and `absent` the other hosts that are not members.
  // `mute` has the members that answered neither a call nor a question through the engine.
  const { members, back, absent, mute, vms } = state;
  for (const { host } of surveys) mute.delete(host);
  for (const host of [...members, ...back, ...absent]) {
    const names = vms
      .filter(({ phase, mayComeUpOn }) => phase === 'down' && mayComeUpOn === host)
      .map(({ name }) => name);
    const finding = silentHostMayRunVms(host, names);
    if (names.length > 0 && mute.has(host) && !absent.includes(host)) report(state, finding);
    else clear(state, finding);
  }
}
