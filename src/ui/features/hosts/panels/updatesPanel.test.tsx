// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import type { HostUpdates } from '../../../../contract/host-api/hostUpdates.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { selectHosts } from '../../../../health/site/hosts.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { UpdatesPanel } from './UpdatesPanel.tsx';

afterEach(cleanup);

function OfKvm2() {
  const host = useConsole(selectHosts).kvm2;
  const [cluster = null] = useConsole(selectClusters);
  return host === undefined ? null : <UpdatesPanel host={host} cluster={cluster} />;
}
const open = (updates: HostUpdates | null) =>
  act(async () => await renderConsole(<OfKvm2 />, healthy(), { 'hosts.updates': () => ({ updates }) }));

it('says what there is to update, and offers the reboot that migrates the VMs first', async () => {
  await open({ packages: 34, security: 5, needsReboot: true, command: 'apt-get dist-upgrade' });
  expect(screen.getByText('34 packages to update, 5 for security')).toBeTruthy();
  expect(screen.getByText('apt-get dist-upgrade')).toBeTruthy();
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Reboot…' })));
  expect(screen.getByRole('dialog').textContent).toContain('4 running VMs are migrated');
});

it('stays away if Minime cannot find out', async () => {
  await open(null);
  expect(screen.queryByRole('region')).toBeNull();
});

it('keeps the dialog of the reboot while the link to the host drops', async () => {
  const { bridge } = await open({
    packages: 0,
    security: 0,
    needsReboot: true,
    command: 'apt-get dist-upgrade',
  });
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Reboot…' })));
  const agree = () => screen.getByRole<HTMLInputElement>('checkbox', { name: /^Reboot even if/ });
  fireEvent.click(agree());
  await act(async () => bridge.setLink(false));
  expect(agree().checked).toBe(true);
});
