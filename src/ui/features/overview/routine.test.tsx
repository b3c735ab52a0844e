// @vitest-environment happy-dom
import { act, cleanup, screen } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { CLUSTER_ID as clusterId } from '../../testing/fixtures/cluster.ts';
import { lastOfThree, paused, resumeRefused, shortUps } from '../../testing/fixtures/power.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { click, confirm, dialog, type } from '../../testing/steps.ts';
import { OverviewScreen } from './OverviewScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

/** Resolves with the inputs of the call `name`, as they are made. */
async function show(snapshot, name = 'none') {
  const inputs = [];
  const handlers = { [name]: (input) => ({ operationId: String(inputs.push(input)) }) };
  await act(() => renderConsole((cluster) => <OverviewScreen cluster={cluster} />, snapshot, handlers));
  return inputs;
}
const press = (text) => click(screen.getByText(text));

it('during a pause, shows the hosts as online and no VM as protected', async () => {
  await show(paused());
  expect(document.body.textContent).toMatch(/3 of 3 online.*no VM would restart/);
  expect(document.body.textContent).not.toMatch(
    /Not in the cluster|No quorum|Not running|VMs? would restart(?!\.)/,
  );
});

it('resumes without a host only if the admin has ticked it', async () => {
  const inputs = await show(resumeRefused(), 'ha.resume');
  await press('Resume…');
  await click(dialog().getByLabelText('Resume without kvm3'));
  await confirm('Resume');
  expect(inputs).toEqual([{ clusterId, without: ['kvm3'] }]);
});

it('warns of a UPS that is too short, and previews the stop with a time from the estimate', async () => {
  const snapshot = shortUps();
  const { name } = snapshot.hosts[0].sections.cluster;
  const inputs = await show(snapshot, 'site.stop');
  expect(screen.getByText('The site takes longer to stop than the UPS allows')).toBeDefined();
  await click(screen.getByRole('button', { name: 'Cluster' }));
  await click(await screen.findByText('Shut the site down', {}, { timeout: 30_000 }));
  expect(dialog().getByLabelText('The order of the stop').textContent).toMatch(
    /files.*erp-db.*Power-off of kvm1/,
  );
  type(/the name of the site/, name);
  await confirm('Shut the site down');
  expect(inputs).toEqual([{ clusterId, withinS: 540, confirm: name }]);
});

it('without quorum, offers to confirm each host that is still missing, with the warning', async () => {
  await show(lastOfThree(['kvm3']));
  expect(screen.getByText('Confirmed to be off: kvm3. Still to be confirmed: kvm2.')).toBeDefined();
  await press('Confirm that kvm2 is off…');
  expect(dialog().getByText(/the rest goes on without their votes/)).toBeDefined();
});
