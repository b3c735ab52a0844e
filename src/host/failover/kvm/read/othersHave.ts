import type { Finding } from '../../../../contract/finding.ts';
import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import { pause } from '../../../../util/time.ts';
import { survey } from '../../../cluster/survey/survey.ts';
import type { FailoverWorld } from '../model/deps.ts';
import { waitingForOthers } from '../model/problems.ts';

const retryMs = 2000;
const answerMs = 10_000;
/**
 * The pauses between questions through the cluster engine. Each pause is twice as long as the last, because
 * each question makes all hosts read the engine's state again, and a member may be silent for days.
 */
const pauseMs = { first: 15_000, longest: 5 * 60_000 };

/**
 * Returns the uuids of the VMs that other hosts report to have. A rejoin needs them if its quorum disk holds
 * an old state, which does not show which of `ours` other hosts have taken since. Waits until each host has
 * answered or is fenced, since a VM must not start twice. Returns undefined if `signal` is aborted first.
 */
export async function vmsOfOthers(
  world: FailoverWorld,
  ours: readonly { uuid: string }[],
  { signal, onWait }: { signal: AbortSignal; onWait: (finding: Finding | undefined) => Promise<void> },
): Promise<ReadonlySet<string> | undefined> {
  const vms = ours.map(({ uuid }) => uuid);
  const otherwise = (hosts: readonly string[]): Promise<HostSurvey[]> =>
    world.surveyThroughEngine(hosts, { vms, timeoutMs: answerMs });
  const questions = new Questions();
  /** The silent members whose VMs the last question through the engine did not show either. */
  let unclear: readonly string[] = [];
  while (!signal.aborted) {
    const { members } = await world.engine.state();
    const others = members.filter(({ name }) => name !== world.self);
    const online = others.filter((one) => one.online).map(({ name }) => name);
    const asksEngine = questions.areDue(online, world.clock.elapsed());
    const options = asksEngine ? { otherwise } : {};
    // `indirect` has the answers that silent members gave through the engine.
    const { surveys, silent, indirect } = await survey(world.peers, world.clock, online, options);
    const answers = [...surveys, ...indirect];
    const unanswered = silent
      .map(({ host }) => host)
      .filter((name) => !indirect.some(({ host }) => host === name));
    // An answer has no `defined` if libvirt hangs on that host.
    const hanging = indirect.filter(({ defined }) => defined === undefined).map(({ host }) => host);
    if (asksEngine) unclear = [...unanswered, ...hanging];
    if (asksEngine && silent.length > 0) questions.asked(world.clock.elapsed());
    // The rejoin waits for these hosts, because it does not know which VMs they have.
    const awaited = unanswered.filter((name) => unclear.includes(name));
    for (const { host, defined } of answers) if (defined === undefined) awaited.push(host);
    for (const { name } of others.filter((one) => !one.online)) {
      const { state } = await world.engine.lossOf(name);
      if (state !== 'fenced') awaited.push(name);
    }
    if (awaited.length === 0 && unanswered.length > 0) {
      // Every silent member answered the last question through the engine. But those answers may be minutes
      // old, so the members are asked again now.
      questions.askNow();
      continue;
    }
    await onWait(awaited.length === 0 ? undefined : waitingForOthers(world.self, awaited));
    if (awaited.length === 0)
      return new Set(
        answers.flatMap(({ running, defined }) => [...running.map(({ uuid }) => uuid), ...(defined ?? [])]),
      );
    await pause(world.clock, retryMs, { signal });
  }
  return undefined;
}

/** Decides when to ask silent members through the cluster engine. Times are monotonic. */
class Questions {
  #members = '';
  #nextAt = 0;
  #pauseMs = pauseMs.first;

  /**
   * True if it is time to ask. If a member has joined or left, the pauses start over with a question at once.
   */
  areDue(members: readonly string[], now: number): boolean {
    const all = members.join(' ');
    if (all !== this.#members) {
      this.#members = all;
      this.#pauseMs = pauseMs.first;
      this.askNow();
    }
    return now >= this.#nextAt;
  }

  asked(now: number): void {
    this.#nextAt = now + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, pauseMs.longest);
  }

  askNow(): void {
    this.#nextAt = 0;
  }
}
