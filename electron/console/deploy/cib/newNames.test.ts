import { expect, it } from 'vitest';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { verifiableCib, wantedConfiguration } from './cib.ts';
import { property } from './compare.ts';
import { overridingPairs } from './newNames.ts';
import { parseCib } from './xml.ts';

const { spec, timing } = deployedCluster(specOf(2)).design;

it('crm_verify gets the new names too, without which it fails since Pacemaker 3.0.2', () => {
  const names = ['fencing-enabled', 'fencing-timeout', 'fencing-reaction'];
  expect(names.map((name) => property(verifiableCib(spec, timing), name))).toEqual(['true', '60s', 'panic']);
});

it('a new name that overrides a property of the deployment gets its value, and others are left alone', () => {
  const live = parseCib(`<cib><configuration><crm_config><cluster_property_set id="mine">
    <nvpair id="a" name="fencing-enabled" value="false"/><nvpair id="b" name="fencing-action" value="off"/>
    </cluster_property_set></crm_config></configuration></cib>`);
  expect(
    overridingPairs(live, wantedConfiguration(spec, timing)).map(({ attributes }) => attributes),
  ).toEqual([{ id: 'a', name: 'fencing-enabled', value: 'true' }]);
});
