import type { Host } from '../host.ts';
import { doubtReplicatedVms } from '../replicas/generation.ts';
import { isSurvivor, tendSurvival } from '../store/survivor.ts';
import { goOnUnchecked, isUnchecked } from '../store/voters.ts';
import { tendWitnessVote } from '../store/witnessVote.ts';

/** Lets the survivor of two hosts go on, also after a boot, when it could not ask its partner. */
export async function lookAfterSurvivor(host: Host): Promise<void> {
  if ((await host.engine.state()).members.length > 2) return;
  await tendWitnessVote(host).catch((error: unknown) =>
    host.log.warn({ error }, 'cannot look after the vote of the witness'),
  );
  await tendSurvival(host);
  if (!(await isUnchecked(host)) || !(await isSurvivor(host))) return;
  // An admin may have confirmed that this host is off while it was, and let the partner go on alone.
  await doubtReplicatedVms(host);
  await goOnUnchecked(host);
}
