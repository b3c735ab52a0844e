import { expect, it } from 'vitest';
import type { HostView } from '../../../contract/console-api/consoleApi.ts';
import { clusterSection } from '../../testing/fixtures/cluster.ts';
import { connection } from '../../testing/fixtures/hosts.ts';
import { healthyHosts, NAMES, snapshot } from '../../testing/fixtures/scenarios.ts';
import { applySnapshot } from '../reduce.ts';
import { initialState } from '../state.ts';
import { selectFormerCluster } from './formerMember.ts';

const [first, second, third] = healthyHosts();
const cleaned = (host: HostView): HostView => ({
  ...host,
  connection: connection({ state: 'bare' }),
  sections: {},
});
const lost: HostView = { ...third, connection: connection({ state: 'reconnecting' }) };
const alone: HostView = {
  ...third,
  sections: { ...third.sections, cluster: clusterSection('kvm3', NAMES, ['kvm1', 'kvm2']) },
};

it.each([
  ['offered if only its own removal was interrupted', [cleaned(first), second, third], 'prod-a'],
  [
    'not offered while the last host of a removed cluster is out of reach',
    [cleaned(first), cleaned(second), lost],
    undefined,
  ],
  ['not offered once that host is back, alone', [cleaned(first), cleaned(second), alone], undefined],
])('the removal of a host that is clean already is %s', (_, hosts, expected) => {
  const state = applySnapshot(initialState(), snapshot(hosts));
  expect(selectFormerCluster(state, 'kvm1')?.name).toBe(expected);
});
