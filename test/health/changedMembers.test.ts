import { expect, it } from 'vitest';
import { selectProblems } from '../../src/health/problems/problems.ts';
import { selectClusters } from '../../src/health/site/clusters.ts';
import { actionsOf } from '../../src/ui/features/problems/problemActions.ts';
import { applySnapshot } from '../../src/ui/store/reduce.ts';
import { initialState } from '../../src/ui/store/state.ts';
import { healthy } from '../../src/ui/testing/fixtures/scenarios.ts';

const forChange = { reason: 'change', phase: 'paused', since: 0, until: 0, without: [] };
const finding = (id: string) => ({ id, severity: 'warning', title: id });

/** kvm3 has booted in a pause for a change. */
function problemsWith({ isListed = false, ofOthers = [] }): string[] {
  const snapshot = structuredClone(healthy());
  for (const { sections } of snapshot.hosts) {
    const { cluster } = sections;
    if (sections.system.nodeName === 'kvm3')
      Object.assign(cluster, {
        ...{ engine: 'stopped', quorate: false, problems: [finding('ha-paused')] },
        pause: forChange,
      });
    else {
      cluster.members = cluster.members.filter(({ name }) => isListed || name !== 'kvm3');
      cluster.problems = ofOthers.map(finding);
    }
  }
  return selectProblems(applySnapshot(initialState(), snapshot))
    .map((problem) => problem.finding.id)
    .filter((id) => ['ha-paused', 'host-not-cleaned'].includes(id));
}

it('a removed host that boots is named as such, and does not make the cluster look paused', () => {
  expect(problemsWith({})).toEqual(['host-not-cleaned']);
});

it('a host that is listed, or is being added, speaks for itself', () => {
  expect(problemsWith({ isListed: true })).toEqual(['ha-paused']);
  expect(problemsWith({ ofOthers: ['change-unfinished'] })).toEqual(['ha-paused']);
});

it('a new host that has booted in the middle of a change does not call the paused hosts dead', () => {
  const snapshot = structuredClone(healthy());
  for (const { sections } of snapshot.hosts)
    Object.assign(
      sections.cluster,
      sections.system.nodeName === 'kvm3'
        ? { quorate: false, problems: [finding('member-unclean')] }
        : { engine: 'stopped', quorate: false, pause: forChange, problems: [finding('ha-pause-vms-wait')] },
    );
  const state = applySnapshot(initialState(), snapshot);
  const problems = selectProblems(state).filter((problem) => /^(member|ha)-/.test(problem.finding.id));
  expect(
    problems.map((problem) => [problem.finding.id, actionsOf(problem, selectClusters(state)[0])]),
  ).toEqual([['ha-pause-vms-wait', [{ kind: 'finishChange' }]]]);
});
