import { HOST_FAILED, selectOpenProblems } from '../../../health/problems/concerns.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { type Failover, selectFailovers, selectUnfenced } from '../../../health/site/failovers.ts';
import { countsText, titleOf } from '../../features/history/failoverWords.ts';
import { waitingWords } from '../../features/incident/incidentWords.ts';
import type { ConsoleState } from '../../store/state.ts';
import { texts } from '../texts.ts';

const words = texts.announcements;

/** What has been announced so far: problems by key, operations by state, and the state of failovers. */
export interface Heard {
  problems: Map<string, string>;
  operations: Map<string, { title: string; state: string }>;
  failovers: Map<string, string>;
}

export const nothingHeard: Heard = { problems: new Map(), operations: new Map(), failovers: new Map() };

export function hear(state: ConsoleState): Heard {
  return {
    problems: new Map(
      selectOpenProblems(state)
        // Failed hosts are announced as failovers.
        .filter(({ finding }) => finding.severity === 'error' && finding.id !== HOST_FAILED)
        .map(({ key, finding }) => [key, finding.title]),
    ),
    operations: new Map(state.operations.map(({ id, title, state: now }) => [id, { title, state: now }])),
    failovers: failoverNews(state),
  };
}

/** One sentence for each failover and for each host that waits to be fenced. */
function failoverNews(state: ConsoleState): Map<string, string> {
  const news = new Map<string, string>();
  for (const cluster of selectClusters(state)) {
    for (const host of selectUnfenced(state)[cluster.key] ?? []) {
      news.set(`${cluster.key}/${host.name}`, `${waitingWords(host, false).title}.`);
    }
    for (const failover of selectFailovers(state)[cluster.key] ?? []) {
      news.set(failover.id, failoverSentence(failover));
    }
  }
  return news;
}

/** Leaves out the counts while the failover is in progress: they change with every VM. */
function failoverSentence(failover: Failover): string {
  switch (failover.state) {
    case 'running':
      return words.failover.begun(titleOf(failover));
    case 'interrupted':
      return words.failover.interrupted(titleOf(failover));
    case 'ended':
      return words.failover.ended(titleOf(failover), countsText(failover.counts));
  }
}

const endings: Partial<Record<string, (title: string) => string>> = words.operation;

/** Some titles of findings end with a full stop, some do not. */
const asSentence = (title: string): string => `${title.replace(/\.$/, '')}.`;

/** Sentences about what changed for better or worse. */
export function newSentences(before: Heard, now: Heard): string[] {
  const appeared = [...now.problems]
    .filter(([key]) => !before.problems.has(key))
    .map(([, title]) => asSentence(title));
  const gone = [...before.problems]
    .filter(([key]) => !now.problems.has(key))
    .map(([, title]) => words.resolved(asSentence(title)));
  const ended = [...now.operations]
    .filter(([id, operation]) => before.operations.get(id)?.state !== operation.state)
    .flatMap(([, { title, state }]) => endings[state]?.(title) ?? []);
  const failovers = [...now.failovers].filter(([id, text]) => before.failovers.get(id) !== text);
  return [...failovers.map(([, text]) => text), ...appeared, ...gone, ...ended];
}
