import { toErrorInfo } from '../../../contract/errors.ts';
import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Clock } from '../../ports/clock.ts';
import type { Peers } from '../../ports/peers.ts';

const firstMs = 3000;
const againMs = 10_000;

export interface Surveyed {
  /** Monotonic time. */
  at: number;
  surveys: HostSurvey[];
  /** Members that did not answer, and why. */
  silent: { host: string; unavailable: string }[];
  /** What silent members reported in another way. They get no VMs, since nobody can order a start there. */
  indirect: HostSurvey[];
  /**
   * By host: how many milliseconds its clock is ahead of ours. Slightly too low, since the answer takes some
   * time.
   */
  ahead: ReadonlyMap<string, number>;
}

export interface SurveyOptions {
  /** Silent hosts are asked again with a longer timeout, except these. */
  hurried?: ReadonlySet<string>;
  /** Another way to ask silent hosts, all at once. Must not reject. */
  otherwise?: (hosts: readonly string[]) => Promise<HostSurvey[]>;
}

/**
 * Asks all hosts at once, then the silent ones again. Never rejects: a host that cannot be asked counts as silent.
 *
 * If some took long, those that answered first are asked once more. Otherwise a VM that left one host and reached
 * another meanwhile would be on neither.
 */
export async function survey(
  peers: Peers,
  clock: Clock,
  hosts: readonly string[],
  { hurried = new Set(), otherwise }: SurveyOptions = {},
): Promise<Surveyed> {
  const begunAt = clock.elapsed();
  const first = await Promise.all(hosts.map((host) => ask(peers, clock, host, firstMs)));
  const silent = first.filter((answer) => !('survey' in answer)).map(({ host }) => host);
  const asked = silent.length === 0 ? undefined : otherwise?.(silent);
  const second = await Promise.all(
    first.map(async (answer): Promise<Answer> => {
      if ('survey' in answer) return answer;
      const { host } = answer;
      const again = hurried.has(host) ? answer : await ask(peers, clock, host, againMs);
      if ('survey' in again) return again;
      const indirect = (await asked)?.find((one) => one.host === host);
      return indirect === undefined ? again : { ...again, indirect };
    }),
  );
  const isOld = clock.elapsed() - begunAt > firstMs;
  const last = await Promise.all(
    second.map(async (answer, index): Promise<Answer> => {
      if (!isOld || answer !== first[index] || !('survey' in answer)) return answer;
      const now = await ask(peers, clock, answer.host, firstMs);
      return 'survey' in now ? now : answer;
    }),
  );
  const answers = withVmsBetween(first, last);
  return {
    at: clock.elapsed(),
    surveys: answers.flatMap((answer) => ('survey' in answer ? [answer.survey] : [])),
    silent: answers.flatMap((answer) =>
      'survey' in answer ? [] : [{ host: answer.host, unavailable: answer.unavailable }],
    ),
    indirect: answers.flatMap((answer) => ('survey' in answer ? [] : (answer.indirect ?? []))),
    ahead: new Map(
      answers.flatMap((answer) => ('survey' in answer ? [[answer.host, answer.ahead] as const] : [])),
    ),
  };
}

/**
 * A VM that has left a host since its first answer, and runs nowhere by the last ones, may have reached a host just after
 * that answered. It counts as still running where it was.
 */
function withVmsBetween(first: readonly Answer[], last: readonly Answer[]): Answer[] {
  const running = new Set(
    last
      .flatMap((answer) => ('survey' in answer ? answer.survey : (answer.indirect ?? [])))
      .flatMap((survey) => survey.running.map(({ uuid }) => uuid)),
  );
  return last.map((answer, index) => {
    const before = first[index];
    if (before === undefined || !('survey' in before) || !('survey' in answer)) return answer;
    const between = before.survey.running.filter(({ uuid }) => !running.has(uuid));
    if (between.length === 0) return answer;
    return { ...answer, survey: { ...answer.survey, running: [...answer.survey.running, ...between] } };
  });
}

/** Keeps other hosts' VMs away from hosts that are still starting their own: their memory only looks free. */
export const excludingRejoining = (surveyed: Surveyed): Surveyed => ({
  ...surveyed,
  surveys: surveyed.surveys.map((one) =>
    one.rejoining === true
      ? { ...one, unavailable: one.unavailable ?? `${one.host} is still starting its own VMs.` }
      : one,
  ),
});

type Answer =
  | { host: string; survey: HostSurvey; ahead: number }
  | { host: string; unavailable: string; indirect?: HostSurvey };

async function ask(peers: Peers, clock: Clock, host: string, timeoutMs: number): Promise<Answer> {
  try {
    const asked = peers.call(host, 'survey', {}, { timeoutMs });
    // The timeout of the call itself comes first, if it works.
    const given = await withTimeout(asked, timeoutMs + 1000, { clock });
    // An answer with another host's name would corrupt the plan.
    if (given.host !== host) return { host, unavailable: `it answers as ${given.host}` };
    return { host, survey: given, ahead: given.at - clock.now() };
  } catch (error) {
    const { message, cause } = toErrorInfo(error);
    return { host, unavailable: `it does not answer (${(cause ?? message).replace(/\.$/, '')})` };
  }
}
