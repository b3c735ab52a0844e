import { pause } from '../../../../util/time.ts';
import { survey } from '../../../cluster/survey/survey.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { sparePlannedThatRun } from './apply.ts';
import { throughEngine } from './askSilent.ts';
import { noteSurvey, surveyBooted } from './planning.ts';

/*
 * A planned VM may wait long for its start, e.g. behind earlier tiers. Meanwhile an admin may start it by
 * hand. So the round starts VMs only while its last survey `isFresh`, and calls `refresh` to renew the survey
 * without making a new plan.
 */

/** A VM may start only if the last survey is at most this old. */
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
 * Asks all hosts again before the planned VMs in `due` start. A planned VM that is found running is left
 * alone. If a host that answered the last survey is silent now, that host may be running one of the VMs. The
 * survey is then not renewed until the host answers, or the last survey is `silentMs` old.
 */
export async function refresh(state: RoundState, due: readonly RoundVm[]): Promise<void> {
  const { world, surveyed: previous } = state;
  // `back` has the failed hosts that are members again.
  const hosts = [...state.members, ...state.back];
  const askThroughEngine = throughEngine(state, due);
  const [ofMembers, ofBooted] = await Promise.all([
    survey(world.peers, world.clock, hosts, {
      // No silent host gets a second call. It is asked through the engine instead, unless it is `mute`, which
      // means that it did not answer that way before.
      hurried: new Set(hosts),
      otherwise: (silent) => askThroughEngine(silent.filter((host) => !state.mute.has(host))),
    }),
    surveyBooted(state),
  ]);
  const now = world.clock.elapsed();
  const hasHostFallenSilent = ofMembers.silent.some(({ host }) => previous?.hosts.has(host) === true);
  if (hasHostFallenSilent && now - (previous?.at ?? 0) < silentMs) {
    await pause(world.clock, againMs);
    return;
  }
  noteSurvey(state, ofMembers);
  // `indirect` has the answers that came through the engine.
  const surveys = [...ofMembers.surveys, ...ofMembers.indirect, ...ofBooted];
  await sparePlannedThatRun(state, { ...ofMembers, surveys });
}
