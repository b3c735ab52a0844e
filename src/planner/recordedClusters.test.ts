import { describe, expect, it } from 'vitest';
import { staysDownText } from '../contract/cluster/planText.ts';
import type { PlanInput } from './input.ts';
import { plan } from './plan.ts';
import { hostsOf } from './testing/cluster.ts';
import lastHost from './testing/clusters/apart-on-the-last-host.json';
import eightApart from './testing/clusters/eight-apart-on-seven-hosts.json';
import fullHost from './testing/clusters/full-host-sets-the-peak.json';
import oneTooMany from './testing/clusters/one-vm-too-many.json';
import preferredGone from './testing/clusters/preferred-host-gone.json';
import roomAfterMove from './testing/clusters/room-after-one-move.json';
import startFailed from './testing/clusters/start-failed-beside-its-group.json';
import twentyApart from './testing/clusters/twenty-apart-beside-others.json';

/** Complete clusters for which the planner once returned a plan that was not the best. */
const planOf = (recorded: object) => plan(recorded as PlanInput);

const down = (result: ReturnType<typeof plan>) =>
  result.vms.flatMap((vm) => (vm.outcome === 'stays-down' ? [{ name: vm.name, cause: vm.cause }] : []));

describe('a VM that fits only without the last one', () => {
  it('starts, and the last one stays down', () => {
    const result = planOf(oneTooMany);
    expect(down(result).map(({ name }) => name)).toEqual(['zz']);
    expect(result.search.undecided).not.toContain('v14');
  });
});

describe('a VM whose rules leave it no host', () => {
  it('starts away from its group if its start failed beside it', () => {
    const result = planOf(startFailed);
    expect(hostsOf(result)).toEqual({ b: 'n3' });
    expect(result.vms[0]).toMatchObject({
      yielded: [{ kind: 'keep-together', rule: 'a+b', vm: 'a', on: 'n2' }],
    });
  });

  it('starts beside the one it is kept apart from, if the rule says "if possible"', () => {
    expect(hostsOf(planOf(lastHost))).toEqual({ db1: null });
    const { rules } = lastHost.policy;
    const groups = rules.groups.map((group) => ({ ...group, kind: 'keep-apart-if-possible' }));
    const policy = { ...lastHost.policy, rules: { ...rules, groups } };
    expect(hostsOf(planOf({ ...lastHost, policy }))).toEqual({ db1: 'n2' });
  });
});

describe('a VM whose preferred host is gone', () => {
  it('starts on the next one it prefers', () => {
    const rules = { vms: { a: { preferredHosts: ['n2', 'n3'] } }, groups: [] };
    const policy = { ...preferredGone.policy, rules };
    expect(hostsOf(planOf({ ...preferredGone, policy }))).toEqual({ a: 'n3' });
  });
});

describe('a VM for which no host has room', () => {
  it('names the move that would make room', () => {
    const [large] = planOf(roomAfterMove).vms;
    expect(large).toMatchObject({ outcome: 'stays-down', makesRoom: { vm: 'small', from: 'n2', to: 'n3' } });
    expect(large?.outcome === 'stays-down' && staysDownText(large)).toBe(
      'No host can take it. n2 could if small were moved to n3.',
    );
  });
});

describe('a host that is fuller than all others and gets no VM', () => {
  it('does not prevent balancing the load of the others', () => {
    const { hosts, vms } = planOf(fullHost);
    const loads = hosts.map(
      ({ memoryFreeAfter }, index) => 1 - memoryFreeAfter / (fullHost.hosts[index]?.memoryTotal ?? 1),
    );
    expect(new Set(vms.map(({ outcome }) => outcome))).toEqual(new Set(['start']));
    expect(loads[1]).toBeCloseTo(0.58, 1);
    expect(loads[2]).toBeCloseTo(0.54, 1);
  });
});

describe('a group kept apart with more members than hosts', () => {
  it('leaves only the surplus member down, and proves that this is necessary', () => {
    const result = planOf(eightApart);
    expect(down(result)).toEqual([{ name: expect.any(String), cause: 'no-host' }]);
    expect(result.search.exact).toBe(true);
  });

  it('keeps no other VM from starting', () => {
    const result = planOf(twentyApart);
    expect(result.vms.filter(({ outcome }) => outcome === 'start')).toHaveLength(32);
  });
});
