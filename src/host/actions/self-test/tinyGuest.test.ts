import { expect, it } from 'vitest';
import { testVmOf } from '../../ports/selfTests.ts';
import { guestXml } from './tinyGuest.ts';

it.each([
  ['10.0', ['9.2 10.0 2.4']],
  ['8.2', ['zesty noble noble-v2 8.2 4.0.1']],
  ['rhel9.4.0', ['rhel9.6.0 rhel9.4.0 rhel8.6.0', 'rhel8.6.0 rhel9.4.0']],
])('takes the machine type %s of %j', (wanted, hosts) => {
  const abilities = hosts.map((types) => ({
    hasKvm: true,
    machines: types.split(' ').map((type) => `pc-q35-${type}`),
  }));
  expect(guestXml(testVmOf('n1'), abilities)).toContain(`machine='pc-q35-${wanted}'`);
});
