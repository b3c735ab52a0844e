import { describe, expect, it } from 'vitest';
import type { Fencing } from '../../../../contract/cluster/clusterState.ts';
import { selectOpenProblems } from '../../../../health/problems/concerns.ts';
import { embedded } from '../../../testing/fixtures/embedded.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { applySnapshot } from '../../reduce.ts';
import { initialState } from '../../state.ts';

const ids = ['no-watchdog', 'software-watchdog', 'watchdog-not-tested', 'watchdog-test-failed'];

/** The watchdog findings of a cluster whose hosts report these fencing settings, by host name. */
function warnings(fencing: Record<string, Partial<Fencing>>) {
  const snapshot = healthy();
  for (const { entry, sections } of snapshot.hosts) {
    if (sections.cluster !== undefined) Object.assign(sections.cluster.fencing, fencing[entry.id]);
  }
  const problems = selectOpenProblems(applySnapshot(initialState(), snapshot));
  return problems.filter(({ finding }) => ids.includes(finding.id)).map(({ finding }) => finding);
}

describe('a host without a hardware watchdog', () => {
  it('is a warning that names it', () => {
    const without = { watchdog: {} };
    const found = warnings({ kvm1: without, kvm2: without });
    expect(found).toMatchObject([{ id: 'no-watchdog', severity: 'warning' }]);
    expect(found[0]?.cause).toMatch(/^kvm1, kvm2: /);
  });

  it('is a different warning if it has softdog', () => {
    const watchdog = { device: '/dev/watchdog', softdog: true as const };
    expect(warnings({ kvm3: { watchdog } })).toMatchObject([{ id: 'software-watchdog' }]);
  });

  it('is no problem if a fence agent cuts the power or nothing is fenced', () => {
    expect(warnings({ kvm1: { watchdog: {}, method: 'agent' } })).toEqual([]);
    expect(warnings({ kvm1: { watchdog: {}, enabled: false } })).toEqual([]);
    expect(warnings({})).toEqual([]);
  });

  it('is no problem in the embedded cluster', () => {
    const problems = selectOpenProblems(applySnapshot(initialState(), embedded()));
    expect(problems.filter(({ finding }) => ids.includes(finding.id))).toEqual([]);
  });
});

describe('the test of the watchdog', () => {
  const device = '/dev/watchdog';
  const method = 'sbd-watchdog';
  const tested = (outcome: 'passed' | 'late') => ({
    device,
    test: { at: 1, outcome, seconds: 9, limitS: 6 },
  });

  it('is demanded of each host that is fenced by its watchdog alone', () => {
    const passed = { method, watchdog: tested('passed') } as const;
    const found = warnings({ kvm1: passed, kvm2: { method }, kvm3: { method } });
    expect(found).toMatchObject([{ id: 'watchdog-not-tested', severity: 'warning' }]);
    expect(found[0]?.cause).toMatch(/^kvm2, kvm3: /);
    expect(warnings({ kvm1: passed, kvm2: passed, kvm3: passed })).toEqual([]);
  });

  it('is not demanded of a host that has none', () => {
    expect(warnings({ kvm1: { method, watchdog: {} } })).toMatchObject([{ id: 'no-watchdog' }]);
  });

  it('is an error if it has failed, also with a poison-pill disk', () => {
    expect(warnings({ kvm2: { watchdog: tested('late') } })).toMatchObject([
      { id: 'watchdog-test-failed', severity: 'error', host: 'kvm2' },
    ]);
  });
});
