// @vitest-environment happy-dom

import { act, cleanup } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { restorePoints } from '../../testing/fixtures/backups.ts';
import { healthy, hostDown } from '../../testing/fixtures/scenarios.ts';
import { withVaults } from '../../testing/fixtures/vaults.ts';
import { vmwareProtected } from '../../testing/fixtures/vmware.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { ProblemsPanel } from '../overview/ProblemsPanel.tsx';
import { VmPage } from './page/VmPage.tsx';

afterEach(cleanup);

it.each([
  ['Verified', []],
  ['Found damaged', ['A block differs.']],
])('the page of a VM says "%s" after such a verification', async (words, problems) => {
  const points = restorePoints(1).points.map((point) => ({ ...point, verified: { at: point.at, problems } }));
  await act(() =>
    renderConsole((cluster) => <VmPage cluster={cluster} uuid="uuid-web-2" />, withVaults(), {
      'backups.points': () => ({ points, damaged: [] }),
    }),
  );
  expect(new Set(document.body.textContent.match(/Verified|Found damaged/g))).toEqual(new Set([words]));
});

it('the page of a VM says that it is not restarted during a planned stop of its ESXi host', async () => {
  const snapshot = structuredClone(vmwareProtected());
  for (const { sections } of snapshot.hosts)
    for (const known of sections.vmware?.settings.hosts ?? []) known.stopped = { at: 1 };
  await act(() => renderConsole((cluster) => <VmPage cluster={cluster} uuid="uuid-accounting" />, snapshot));
  expect(document.body.textContent).toContain('is in a planned stop, so its VMs are not restarted');
});

it.each([
  ['while all run', healthy, 'No problems.'],
  ['not after one has failed', hostDown, 'No other problems.'],
])('the overview calls the hosts healthy %s', async (_when, make, words) => {
  const snapshot = structuredClone(make());
  for (const { sections } of snapshot.hosts) {
    delete sections.backups;
    for (const vm of sections.vms?.vms ?? []) if (!vm.protection.protected) vm.state = 'shut-off';
  }
  await act(() => renderConsole((cluster) => <ProblemsPanel cluster={cluster} />, snapshot));
  expect(document.body.textContent).toContain(words);
});
