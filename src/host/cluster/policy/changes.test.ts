import { expect, it } from 'vitest';
import { initialPolicy } from '../../../contract/cluster/policy.ts';
import { policyEvent } from './changes.ts';

it('a policy change reports which parts changed, and who changed them', () => {
  const after = {
    ...initialPolicy,
    failover: { ...initialPolicy.failover, startsPerHost: 8 },
    rules: { ...initialPolicy.rules, groups: [{ name: 'db', kind: 'keep-apart' as const, vms: [] }] },
  };
  const edit = { before: initialPolicy, after, revision: 7, editedBy: 'anna@desk', changes: ['New rule db'] };
  expect(policyEvent(edit)).toMatchObject({
    by: 'anna@desk',
    text: 'The policy was changed (revision 7): rules, failover settings.',
    details: ['New rule db'],
  });
});
