import { expect, it } from 'vitest';
import { selectSiteVms } from '../../../health/coverage/siteVms.ts';
import { backedUp } from '../../testing/fixtures/backups.ts';
import { hostDown } from '../../testing/fixtures/scenarios.ts';
import { applySnapshot } from '../reduce.ts';
import { initialState } from '../state.ts';

it('knows the restore points of a VM that has just failed over, before its new host has looked at them', () => {
  const snapshot = hostDown();
  for (const [index, { sections }] of backedUp().hosts.entries())
    snapshot.hosts[index].sections.backups = sections.backups;
  const [first, , failed] = snapshot.hosts;
  const vm = failed.sections.vms.vms.find(({ state }) => state === 'running');
  first.sections.vms.vms.push(vm);
  const vms = Object.values(selectSiteVms(applySnapshot(initialState(), snapshot))).flat();
  expect(vms.find(({ uuid }) => uuid === vm.uuid)).toMatchObject({ coverage: 'backed-up' });
});
