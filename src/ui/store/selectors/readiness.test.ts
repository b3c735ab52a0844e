import { expect, it } from 'vitest';
import { readinessProblems } from '../../../health/problems/readinessProblems.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { recovered } from '../../testing/fixtures/failovers.ts';
import { connection } from '../../testing/fixtures/hosts.ts';
import { applySnapshot } from '../reduce.ts';
import { initialState } from '../state.ts';

it.each([
  ['online', /^Not every VM could be restarted/],
  ['failed', /^It is not known whether every VM could be restarted/],
])('states a lack of room as a fact only if it sees every host: one is %s', (state, title) => {
  const snapshot = recovered();
  snapshot.hosts[1].connection = connection({ state });
  const known = applySnapshot(initialState(), snapshot);
  expect(readinessProblems(selectClusters(known)[0], known.readiness)).toMatchObject([
    { title: expect.stringMatching(title) },
  ]);
});
