import { type UpdateRun, updateSteps } from '../../../contract/cluster/update.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { memoize } from '../../../health/site/memoize.ts';
import type { ConsoleState } from '../state.ts';

export interface ReportedRun {
  run: UpdateRun;
  from: HostIdentity;
}

const steps = Object.keys(updateSteps);
const states: readonly UpdateRun['state'][] = ['running', 'stopped', 'closed', 'done'];

/**
 * The host that is being updated is away at times, or has no engine, and then reports an old state. So the others
 * count first, and among them the one that has seen the most.
 */
const rank = ({ run, from }: ReportedRun, isQuorate: boolean): number[] => [
  Number(from.freshness === 'live' && isQuorate),
  run.startedAt,
  run.attempt,
  states.indexOf(run.state),
  run.hosts.reduce((sum, { step }) => sum + steps.indexOf(step), 0),
  Number(run.isCancelled === true),
];

/** The last run of *Update all hosts*, by cluster key. */
export const selectUpdateRuns = memoize(
  [selectClusters, (state: ConsoleState) => state.sections.policy] as const,
  (clusters, sections): Record<string, ReportedRun> =>
    Object.fromEntries(
      clusters.flatMap(({ key, hosts }) => {
        const told = hosts.flatMap(({ host: from, view }) => {
          const run = from === null ? undefined : sections[from.id]?.update;
          return run && from ? [{ run, from, rank: rank({ run, from }, view?.quorate === true) }] : [];
        });
        const [best] = told.sort(
          (a, b) => b.rank.map((value, at) => value - (a.rank[at] ?? 0)).find((lead) => lead !== 0) ?? 0,
        );
        return best === undefined ? [] : [[key, { run: best.run, from: best.from }]];
      }),
    ),
);
