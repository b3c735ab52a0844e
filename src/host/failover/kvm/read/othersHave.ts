import type { Finding } from '../../../../contract/finding.ts';
import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import { pause } from '../../../../util/time.ts';
import { survey } from '../../../cluster/survey/survey.ts';
import type { FailoverWorld } from '../model/deps.ts';
import { waitingForOthers } from '../model/problems.ts';

/*
 * A quorum disk that holds an old state does not show which VMs other hosts have taken since. So a host that
 * rejoins with such a disk first asks all other hosts which VMs they have. A member that does not answer
 * calls is *silent*, and is also asked through the cluster engine.
 */

/** The pause before the hosts are asked again. */
const retryMs = 2000;
/** How long to wait for answers through the engine. */
const answerMs = 10_000;
/**
 * The pauses between questions through the cluster engine. Each pause is twice as long as the last, because
 * each question makes all hosts read the engine's state again, and a member may be silent for days.
 */
const pauseMs = { first: 15_000, longest: 5 * 60_000 };

/**
 * Returns the uuids of the VMs that other hosts have. Waits until each host has answered or is fenced, since
 * a VM must not start twice. `ours` are the VMs about which silent members are asked through the engine.
 * `onWait` is called with what the rejoin waits for, and with undefined when the wait is over. Returns
 * undefined if `signal` is aborted first.
 */
export async function vmsOfOthers(
  world: FailoverWorld,
  ours: readonly { uuid: string }[],
  { signal, onWait }: { signal: AbortSignal; onWait: (finding: Finding | undefined) => Promise<void> },
): Promise<ReadonlySet<string> | undefined> {
  const vms = ours.map(({ uuid }) => uuid);
  const askThroughEngine = (hosts: readonly string[]): Promise<HostSurvey[]> =>
    world.surveyThroughEngine(hosts, { vms, timeoutMs: answerMs });
  const schedule = new EngineSchedule();
  /** The members whose VMs the last question through the engine did not reveal. */
  let unclearThroughEngine: readonly string[] = [];
  while (!signal.aborted) {
    const { online, offline } = await otherHosts(world);
    schedule.noteMembers(online);
    const asksEngine = schedule.isDue(world.clock.elapsed());
    const options = asksEngine ? { otherwise: askThroughEngine } : {};
    // `indirect` has the answers that silent members gave through the engine.
    const { surveys, silent, indirect } = await survey(world.peers, world.clock, online, options);
    const answers = [...surveys, ...indirect];
    // In a pass that does not ask through the engine, all silent members count as unanswered.
    const unanswered = silent
      .map(({ host }) => host)
      .filter((name) => !indirect.some(({ host }) => host === name));
    if (asksEngine) {
      unclearThroughEngine = [...unanswered, ...hostsWithHungLibvirt(indirect)];
      if (silent.length > 0) schedule.noteAsked(world.clock.elapsed());
    }

    // The rejoin waits for these hosts, because it does not know which VMs they have.
    const awaited = [
      ...unanswered.filter((name) => unclearThroughEngine.includes(name)),
      ...hostsWithHungLibvirt(answers),
      ...(await unfencedHosts(world, offline)),
    ];
    if (awaited.length > 0) {
      await onWait(waitingForOthers(world.self, awaited));
      await pause(world.clock, retryMs, { signal });
    } else if (unanswered.length > 0) {
      // These members fell silent after the last question through the engine, or they answered it. Such an
      // answer may be minutes old, so the next pass asks through the engine without a pause.
      schedule.askNow();
    } else {
      await onWait(undefined);
      return new Set(answers.flatMap(vmsOnHost));
    }
  }
  return undefined;
}

async function otherHosts({ engine, self }: FailoverWorld): Promise<{ online: string[]; offline: string[] }> {
  const { members } = await engine.state();
  const others = members.filter(({ name }) => name !== self);
  return {
    online: others.filter(({ online }) => online).map(({ name }) => name),
    offline: others.filter(({ online }) => !online).map(({ name }) => name),
  };
}

/** An answer lacks the list of defined VMs if libvirt hangs on its host. */
const hostsWithHungLibvirt = (answers: readonly HostSurvey[]): string[] =>
  answers.filter(({ defined }) => defined === undefined).map(({ host }) => host);

async function unfencedHosts({ engine }: FailoverWorld, offline: readonly string[]): Promise<string[]> {
  const unfenced: string[] = [];
  for (const name of offline) {
    const { state } = await engine.lossOf(name);
    if (state !== 'fenced') unfenced.push(name);
  }
  return unfenced;
}

const vmsOnHost = ({ running, defined = [] }: HostSurvey): string[] => [
  ...running.map(({ uuid }) => uuid),
  ...defined,
];

/** Decides when to ask silent members through the cluster engine. Times are monotonic. */
class EngineSchedule {
  /** The names of the members at the last call of `noteMembers`, joined for comparison. */
  #members = '';
  #nextAt = 0;
  #pauseMs = pauseMs.first;

  /** If a member has joined or left, the next question is due at once, and the pauses start over. */
  noteMembers(members: readonly string[]): void {
    const names = members.join(' ');
    if (names === this.#members) return;
    this.#members = names;
    this.#pauseMs = pauseMs.first;
    this.askNow();
  }

  isDue(now: number): boolean {
    return now >= this.#nextAt;
  }

  /** Begins the pause after a question, and makes the next pause longer. */
  noteAsked(now: number): void {
    this.#nextAt = now + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, pauseMs.longest);
  }

  askNow(): void {
    this.#nextAt = 0;
  }
}
