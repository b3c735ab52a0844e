import { pause } from '../../../../util/time.ts';
import { survey } from '../../../cluster/survey/survey.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { sparePlannedThatRun } from './apply.ts';
import { throughEngine } from './askSilent.ts';
import { surveyBooted } from './planning.ts';

/**
 * A VM may start only if the last survey is at most this old. An older survey may lack a VM that an admin has
 * started manually since.
 */
const freshMs = 10_000;
/** How long a host that answered before and is silent now holds back starts. */
const silentMs = 60_000;
/** The pause before such a silent host is asked again. */
const againMs = 2000;

/** True if the last survey is recent enough to start VMs. */
export const isFresh = ({ surveyed, world }: RoundState): boolean =>
  surveyed !== undefined && world.clock.elapsed() - surveyed.at <= freshMs;

/** True if the last survey is about to become too old. */
export const isAgeing = ({ surveyed, world }: RoundState): boolean =>
  surveyed !== undefined && world.clock.elapsed() - surveyed.at > freshMs / 2;

/**
 * Asks all hosts again before planned VMs start. A planned VM that is found running is left alone. If a host
 * that answered the last survey is silent now, the survey is not renewed for up to `silentMs`.
 */
export async function refresh(state: RoundState, due: readonly RoundVm[]): Promise<void> {
  const { world, surveyed: before } = state;
  // `back` has the failed hosts that are members again.
  const asked = [...state.members, ...state.back];
  const ask = throughEngine(state, due);
  const [answered, booted] = await Promise.all([
    survey(world.peers, world.clock, asked, {
      // No silent host gets a second call. It is asked through the engine instead, unless that has failed
      // before.
      hurried: new Set(asked),
      otherwise: (hosts) => ask(hosts.filter((host) => !state.mute.has(host))),
    }),
    surveyBooted(state),
  ]);
  const surveyed = { ...answered, surveys: [...answered.surveys, ...answered.indirect, ...booted] };
  const now = world.clock.elapsed();
  const newlySilent = surveyed.silent.filter(({ host }) => before?.hosts.has(host) === true);
  if (newlySilent.length > 0 && now - (before?.at ?? 0) < silentMs) {
    await pause(world.clock, againMs);
    return;
  }
  // `ahead` says how far each host's clock is ahead of ours.
  state.ahead = new Map([...state.ahead, ...surveyed.ahead]);
  state.surveyed = { at: answered.at, hosts: new Set(answered.surveys.map(({ host }) => host)) };
  await sparePlannedThatRun(state, surveyed);
}
