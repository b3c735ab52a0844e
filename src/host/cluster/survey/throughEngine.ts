import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { type HostSurvey, hostSurveySchema } from '../../../contract/host-api/survey.ts';
import { pause, withTimeout } from '../../../util/time.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { Clock } from '../../ports/clock.ts';
import type { ClusterEngine } from '../../ports/clusterEngine.ts';
import { parseJson } from '../../util/json.ts';
import { onlineMembers } from './members.ts';
import { surveyHost } from './ownSurvey.ts';

/**
 * Hosts can be members of one cluster and still not be able to call each other: a firewall closes the port between
 * them, or the sshd of one does not run. Then a question about VMs and its answers go through documents that the
 * cluster engine keeps. This takes seconds, and each change makes all hosts read the engine's state again. So ask this
 * way only hosts that do not answer a call, and all of them with one question.
 */
export const questionSchema = z.object({ hosts: z.array(z.string()), vms: z.array(z.string()) });
const questionPrefix = 'question-';
/** Begins with the name of the question, so that all of them can be removed in one change. */
const answerNameOf = (question: string, host: string): string => `${question}.${host}`;

const lookEveryMs = 500;
const engineMs = 2000;
/** Longer than any host waits for an answer. An asker that died leaves its question behind. */
const keptMs = 60_000;

type Engine = Pick<ClusterEngine, 'state' | 'documents' | 'createDocument' | 'removeDocuments'>;

interface Question {
  vms: readonly string[];
  timeoutMs: number;
}

/**
 * What these hosts report about themselves and these VMs. Resolves once each host has answered or is no longer a member,
 * or when the time is over. Never rejects.
 */
export async function surveyThroughEngine(
  asker: Pick<Host, 'log'> & { engine: Engine; clock: Clock },
  hosts: readonly string[],
  question: Question,
): Promise<HostSurvey[]> {
  if (hosts.length === 0) return [];
  const answers: HostSurvey[] = [];
  try {
    // The engine itself may take long, for example while its hosts elect a coordinator.
    await withTimeout(ask(asker, hosts, question, answers), question.timeoutMs + engineMs, {
      clock: asker.clock,
    });
  } catch (error) {
    // Without its engine this host cannot start VMs anyway.
    asker.log.warn({ error, peers: hosts }, 'cannot ask hosts through the cluster engine');
  }
  return [...answers];
}

/** Adds each answer to `answers` as soon as it is there. */
async function ask(
  { engine, clock }: { engine: Engine; clock: Clock },
  hosts: readonly string[],
  { vms, timeoutMs }: Question,
  answers: HostSurvey[],
): Promise<void> {
  const question = questionPrefix + randomUUID();
  const until = clock.elapsed() + timeoutMs;
  await engine.createDocument(question, JSON.stringify({ hosts, vms }));
  try {
    let waiting = hosts;
    while (clock.elapsed() < until) {
      const members = await onlineMembers(engine);
      const documents = await engine.documents(question);
      waiting = waiting.filter((host) => {
        const text = documents.get(answerNameOf(question, host));
        if (text === undefined) return members.includes(host);
        const survey = hostSurveySchema.safeParse(parseJson(text)).data;
        if (survey?.host === host) answers.push(survey);
        return false;
      });
      if (waiting.length === 0) return;
      await pause(clock, lookEveryMs);
    }
  } finally {
    await engine.removeDocuments(question);
  }
}

type EpochsOf = (vms: readonly string[]) => Promise<HostSurvey['copyEpochs']>;

/** Answers the questions that other hosts ask this one through the cluster engine. */
export class EngineQuestions {
  readonly #host: Host;
  /** When each question was answered. */
  readonly #answered = new Map<string, number>();

  readonly #epochsOf: EpochsOf | undefined;

  constructor(host: Host, epochsOf?: EpochsOf) {
    this.#epochsOf = epochsOf;
    this.#host = host;
  }

  /** Must be called whenever documents may have changed. */
  async look(): Promise<void> {
    const { engine, clock } = this.#host;
    const self = await nodeNameOf(this.#host);
    const documents = await engine.documents(questionPrefix);
    for (const name of this.#answered.keys()) if (!documents.has(name)) this.#answered.delete(name);
    // Their askers gave up before the answers came.
    for (const name of documents.keys()) {
      // The name of a question has no dot, but that of a host may have some.
      const [question = ''] = name.split('.', 1);
      if (name === answerNameOf(question, self) && !documents.has(question))
        await engine.removeDocument(name);
    }
    const questions = [...documents].flatMap(([name, text]) => {
      // Answers are many and long.
      if (name.includes('.')) return [];
      const question = questionSchema.safeParse(parseJson(text)).data;
      return question?.hosts.includes(self) === true ? [{ name, ...question }] : [];
    });
    const fresh = questions.filter(({ name }) => !this.#answered.has(name));
    if (fresh.length > 0) {
      const survey = await surveyHost(this.#host);
      for (const { name, vms } of fresh) {
        const answer = { ...about(vms, survey), copyEpochs: await this.#epochsOf?.(vms) };
        await engine.createDocument(answerNameOf(name, self), JSON.stringify(answer));
        this.#answered.set(name, clock.elapsed());
      }
    }
    for (const { name, hosts } of questions) {
      if (clock.elapsed() - (this.#answered.get(name) ?? 0) < keptMs) continue;
      // One host removes it for all: the first whose agent is known to run.
      const members = await onlineMembers(engine);
      const first = hosts.find((host) => members.includes(host) && documents.has(answerNameOf(name, host)));
      if (first === undefined || first === self) await engine.removeDocuments(name);
    }
  }
}

/** The cluster engine has little room, so the answer covers only the VMs that were asked about. */
function about(vms: readonly string[], all: HostSurvey): HostSurvey {
  const { trials: _, copyMarks: _marks, ...survey } = all;
  const { running, defined, shutDown, announced = {}, inDoubt } = survey;
  const asked = (uuids: readonly string[]): string[] => uuids.filter((uuid) => vms.includes(uuid));
  return {
    ...survey,
    running: running.filter(({ uuid }) => vms.includes(uuid)),
    ...(defined === undefined ? {} : { defined: asked(defined) }),
    ...(shutDown === undefined ? {} : { shutDown: asked(shutDown) }),
    ...(inDoubt === undefined ? {} : { inDoubt: inDoubt.filter(({ uuid }) => vms.includes(uuid)) }),
    announced: {
      ...(announced.rejoin === undefined ? {} : { rejoin: asked(announced.rejoin) }),
      ...(announced.failover === undefined ? {} : { failover: asked(announced.failover) }),
    },
  };
}
