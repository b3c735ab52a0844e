import { describe, expect, it } from 'vitest';
import { plan } from './plan.ts';
import { eachReadiness } from './readiness.ts';
import { host, hostsOf, policy, vm } from './testing/cluster.ts';

const readiness = (input: Parameters<typeof eachReadiness>[0]) => [...eachReadiness(input)];

describe('readiness', () => {
  const hosts = [host('n2', 12), host('n1', 8), host('n3', 8)];
  const vms = [
    vm('a', 5),
    vm('b', 5),
    vm('c', 5, { host: 'n2' }),
    vm('d', 2, { host: 'n3' }),
    vm('stray', 1, { host: null }),
  ];
  const order = policy(['a', 'b', 'c', 'd', 'stray']);

  it('contains, for each host, exactly the plan that its failure would get', () => {
    const running = vms.filter((one) => one.host !== null);
    const expected = ['n1', 'n2', 'n3'].map((name) => ({
      host: name,
      plan: plan({ hosts, vms: running, policy: order, failed: [name] }),
    }));
    expect(readiness({ hosts, vms, policy: order })).toEqual(expected);
  });

  it('starts the same VMs if it may be rough, but proves no balance', () => {
    const [[exact], [rough]] = [false, true].map((isRough) => [
      ...eachReadiness({ hosts, vms, policy: order }, { isRough }),
    ]);
    expect(Object.keys(hostsOf(rough.plan))).toEqual(Object.keys(hostsOf(exact.plan)));
    expect([exact.plan.search.balance, rough.plan.search.balance]).toEqual(['proved', 'improved']);
  });

  it('shows which VMs would stay down', () => {
    const [n1] = readiness({ hosts, vms: [...vms, vm('e', 6)], policy: policy(['a', 'b', 'e', 'c', 'd']) });
    expect(n1 === undefined ? null : hostsOf(n1.plan)).toEqual({ a: 'n2', b: 'n2', e: 'n3' });
  });
});
